import { useRef } from "preact/hooks";
import type { ClientState, Frame, Offer } from "../engine/types";
import { Figure, isolationCurve, Note } from "../shared/figure/figure";
import { isolatedMembers, quorumSize } from "../shared/figure/frame";
import type { FigureLayout } from "../shared/figure/layout";
import { type Point, px } from "../shared/geometry";
import { useSize } from "../shared/size";
import { presenter } from "../shared/theme";
import { type LessonClient, layOutLesson } from "./layout";
import { Logs } from "./logs";
import { responseLabel } from "./responses";

/** The state that a lesson's diagram draws, and the suggested actions (offers) to show as buttons. */
interface ClusterProps {
  frame: Frame;
  offers: readonly Offer[];
  /** All clients of the lesson. Each is drawn beside the first member that it contacts. */
  lessonClients: readonly LessonClient[];
  onAct: (action: string) => void;
}

/**
 * The lesson's figure: members with their logs, clients with their responses, and buttons for the offered
 * actions.
 */
export function Cluster({ frame, offers, lessonClients, onAct }: ClusterProps) {
  const box = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(box, { width: 780, height: 740 });
  const layout = layOutLesson(width, height, frame.members.length, lessonClients, presenter.value ? 1.25 : 1);
  const isolated = isolatedMembers(frame).filter((id) => frame.members[id - 1]?.role !== "down");
  const toggle = (id: number) => {
    if (frame.members[id - 1]?.role === "down") onAct(`restart S${id}`);
    else onAct(isolated.includes(id) ? `heal S${id}` : `isolate S${id}`);
  };
  const previewed = offers.find((o) => isIsolation(o))?.member ?? 0;
  return (
    <div class="figure fig" ref={box}>
      <Figure
        frame={frame}
        layout={layout}
        isolated={isolated}
        previewed={isolated.includes(previewed) ? 0 : previewed}
        onMember={toggle}
        labels="term"
        clients={lessonClients.map((g) => g.name)}
        background={<Clients frame={frame} layout={layout} lessonClients={lessonClients} offers={offers} />}
      >
        <Logs members={frame.members} layout={layout} />
        <QuorumNotes frame={frame} layout={layout} isolated={isolated} />
      </Figure>
      {offers.map((o) => (
        <OfferButton key={o.action} offer={o} layout={layout} lessonClients={lessonClients} onAct={onAct} />
      ))}
    </div>
  );
}

/** Whether `offer`, an action that the lesson suggests, partitions one member from all others. */
function isIsolation(offer: Offer): boolean {
  return /^isolate (S\d+|leader)$/.test(offer.action) && offer.member > 0;
}

/** Whether `offer`, an action that the lesson suggests, reconnects a partitioned member. */
function isHeal(offer: Offer): boolean {
  return /^heal S\d+$/.test(offer.action);
}

/** Labels each side of a partition with its size and whether it is a majority. */
function QuorumNotes({
  frame,
  layout,
  isolated,
}: {
  frame: Frame;
  layout: FigureLayout;
  isolated: readonly number[];
}) {
  const size = layout.compact ? 14 : 17 * layout.scale;
  const count = frame.members.length;
  const rest = frame.members.filter((m) => !isolated.includes(m.id) && m.role !== "down").map((m) => m.id);
  return (
    <>
      {isolated.map((id) => {
        const at = layout.members[id - 1] ?? { x: 0, y: 0 };
        const gap = layout.radius + (layout.compact ? 10 : 18);
        const [label, part] = ["no majority:", `1 of ${count}`];
        return at.x - gap > size * 6 ? (
          <Note
            key={id}
            at={{ x: at.x - gap, y: at.y - size * 0.2 }}
            lines={[label, part]}
            size={size}
            kind="bad f-end"
          />
        ) : (
          <Note
            key={id}
            at={{ x: Math.max(at.x, size * 5), y: at.y - gap }}
            lines={[`${label} ${part}`]}
            size={size}
            kind="bad"
          />
        );
      })}
      {isolated.length > 0 && rest.length >= quorumSize(frame) && (
        <Note
          at={groupLabelPosition(rest, layout)}
          lines={[`majority: ${rest.length} of ${count}`]}
          size={size}
          kind="good"
        />
      )}
    </>
  );
}

/** Returns a position for a label in the middle of a group of members. */
function groupLabelPosition(ids: readonly number[], { members, radius }: FigureLayout): Point {
  const all = ids.flatMap((id) => members[id - 1] ?? []);
  const mean = (v: (p: Point) => number) => all.reduce((sum, p) => sum + v(p), 0) / all.length;
  const [x, y] = [mean((p) => p.x), mean((p) => p.y)];
  const sideBySide = all.every((p) => Math.abs(p.y - y) < radius);
  // Shift the label off the center, where the links between the members cross.
  return { x, y: y + radius * (sideBySide ? -1.6 : all.length > 3 ? 0.7 : -0.3) };
}

/** A lesson's clients, and the state, layout and suggested actions that determine how they are drawn. */
interface ClientsProps {
  frame: Frame;
  layout: FigureLayout;
  lessonClients: readonly LessonClient[];
  offers: readonly Offer[];
}

/** Draws the lesson's clients that have sent a request or have a suggested action. */
function Clients({ frame, layout, lessonClients, offers }: ClientsProps) {
  return (
    <>
      {lessonClients.map((lessonClient, i) => {
        const client = frame.clients.find((c) => c.name === lessonClient.name);
        const at = layout.clients[i];
        const offered = offers.some((o) => o.client === lessonClient.name);
        if (!at || !(client?.member || offered)) return null;
        return (
          <Client
            key={lessonClient.name}
            lessonClient={lessonClient}
            client={client}
            at={at}
            layout={layout}
            now={frame.time}
            hideResponse={offered}
          />
        );
      })}
    </>
  );
}

/** The state and position of one client in a lesson's diagram. */
interface ClientProps {
  lessonClient: LessonClient;
  /** The client's state in the simulation, or undefined until the client has sent a request. */
  client: ClientState | undefined;
  at: Point;
  layout: FigureLayout;
  now: number;
  /** Whether to hide the client's last response, because a button is drawn in the same place. */
  hideResponse: boolean;
}

/** Draws a client's box, the line to its member, and its last response. */
function Client({ lessonClient, client, at, layout, now, hideResponse }: ClientProps) {
  const { compact, scale, width } = layout;
  const side = clientBoxSize(layout);
  const member = layout.members[(client?.member || lessonClient.member) - 1];
  const size = compact ? 14 : 17 * scale;
  const response = client && !hideResponse ? responseLabel(client, now) : undefined;
  const beside =
    member && at.x > member.x && at.x + side / 2 + 10 + (response?.text.length ?? 0) * size * 0.58 <= width;
  return (
    <>
      {member && (
        <path class="f-client-line" d={`M${px(at.x)} ${px(at.y)}L${px(member.x)} ${px(member.y)}`} />
      )}
      <rect
        class="f-client"
        x={px(at.x - side / 2)}
        y={px(at.y - side / 2)}
        width={side}
        height={side}
        rx="8"
      />
      <text x={px(at.x)} y={px(at.y + size * 0.36)} font-size={size} font-weight="650">
        {lessonClient.name}
      </text>
      {response && (
        <Note
          at={
            beside
              ? { x: at.x + side / 2 + 10, y: at.y + size * 0.36 }
              : { x: Math.max(at.x, response.text.length * size * 0.29), y: at.y + side / 2 + size * 1.1 }
          }
          lines={[response.text]}
          size={size}
          kind={`${response.kind} ${beside ? "f-start" : ""}`}
        />
      )}
    </>
  );
}

/** Returns the side length of a client's square, in pixels. */
function clientBoxSize({ compact, scale }: FigureLayout): number {
  return compact ? 26 : 36 * scale;
}

/** A suggested action, the layout that positions its button, and the callback that performs it. */
interface OfferButtonProps {
  offer: Offer;
  layout: FigureLayout;
  lessonClients: readonly LessonClient[];
  onAct: (action: string) => void;
}

/**
 * The button for a suggested action, next to the member or client that it affects. The Goals component
 * renders a duplicate for keyboards and screen readers.
 */
function OfferButton({ offer, layout, lessonClients, onAct }: OfferButtonProps) {
  const { x, y } = offerPosition(offer, layout, lessonClients);
  return (
    <button
      type="button"
      class="offer"
      style={{ left: `${px(x)}px`, top: `${px(y)}px` }}
      tabIndex={-1}
      aria-hidden="true"
      onClick={() => onAct(offer.action)}
    >
      {offer.text}
    </button>
  );
}

/**
 * Returns the center of an action button: beside its client, at the end of its partition boundary, or on
 * the inner side of its member.
 */
function offerPosition(offer: Offer, layout: FigureLayout, lessonClients: readonly LessonClient[]): Point {
  const { compact, width, height, scale, radius, members } = layout;
  const half = (offer.text.length * (compact ? 7.5 : 9 * scale) + (compact ? 24 : 36)) / 2;
  const clampX = (x: number) => Math.min(width - half, Math.max(half, x));
  const box = clientBoxSize(layout) / 2;
  const i = lessonClients.findIndex((g) => g.name === offer.client);
  const client = layout.clients[i];
  const member = members[(lessonClients[i]?.member ?? offer.member) - 1];
  const [top, bottom] = [Math.min(...members.map((m) => m.y)), Math.max(...members.map((m) => m.y))];
  const isFirst = member !== undefined && member.y < top + radius;
  if (client && member) {
    const x = client.x + box + (compact ? 6 : 10) + half;
    const edge = width + (compact ? 6 : 0); // the window is a little wider than the figure
    if (client.x > member.x && x + half <= edge) return { x, y: client.y };
    if (isFirst) return { x: member.x - radius - 10 - half, y: client.y };
    return { x: clampX(client.x), y: client.y + (client.y > height * 0.7 ? -1 : 1) * (box + 26) };
  }
  if (!member) return { x: width / 2, y: height / 2 };
  if (isIsolation(offer) || isHeal(offer)) {
    const [left, , right] = isolationCurve(layout, member);
    const end = right.x + half <= width && right.y < height - 22 ? right : left;
    return { x: clampX(end.x), y: end.y };
  }
  if (isFirst && compact) return { x: member.x - radius - 10 - half, y: member.y };
  if (isFirst) return { x: member.x, y: member.y + radius + 72 * scale };
  if (member.y > bottom - radius) return { x: clampX(member.x), y: member.y - radius - (compact ? 36 : 44) };
  return { x: member.x + (member.x < width / 2 ? 1 : -1) * (radius + 10 + half), y: member.y };
}
