import { useRef } from "preact/hooks";
import type { ClientState, Frame, Offer } from "../engine/types";
import { isolated, majority } from "../front/narrator";
import { cutAround, Figure, Note } from "../shared/figure/figure";
import type { Layout } from "../shared/figure/layout";
import { type Point, px } from "../shared/geometry";
import { useSize } from "../shared/size";
import { presenter } from "../shared/theme";
import { type Guest, layOutLesson } from "./layout";
import { Logs } from "./logs";
import { answerOf } from "./responses";

interface ClusterProps {
  frame: Frame;
  offers: readonly Offer[];
  /** All clients of the lesson. Each is drawn beside the first member that it contacts. */
  guests: readonly Guest[];
  onAct: (action: string) => void;
}

/**
 * The lesson's figure: members with their logs, clients with their responses, and buttons for the offered
 * actions.
 */
export function Cluster({ frame, offers, guests, onAct }: ClusterProps) {
  const box = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(box, { width: 780, height: 740 });
  const layout = layOutLesson(width, height, frame.members.length, guests, presenter.value ? 1.25 : 1);
  const off = isolated(frame).filter((id) => frame.members[id - 1]?.role !== "down");
  const toggle = (id: number) => {
    if (frame.members[id - 1]?.role === "down") onAct(`restart S${id}`);
    else onAct(off.includes(id) ? `heal S${id}` : `cut S${id}`);
  };
  const aimed = offers.find((o) => isCut(o))?.member ?? 0;
  return (
    <div class="figure fig" ref={box}>
      <Figure
        frame={frame}
        layout={layout}
        off={off}
        aimed={off.includes(aimed) ? 0 : aimed}
        onMember={toggle}
        shows="term"
        clients={guests.map((g) => g.name)}
        behind={<Clients frame={frame} layout={layout} guests={guests} offers={offers} />}
      >
        <Logs members={frame.members} layout={layout} />
        <Majorities frame={frame} layout={layout} off={off} />
      </Figure>
      {offers.map((o) => (
        <OfferButton key={o.action} offer={o} layout={layout} guests={guests} onAct={onAct} />
      ))}
    </div>
  );
}

function isCut(o: Offer): boolean {
  return /^cut (S\d+|leader)$/.test(o.action) && o.member > 0;
}

/** Whether an offered action reconnects an isolated member. */
function isHeal(o: Offer): boolean {
  return /^heal S\d+$/.test(o.action);
}

/** Labels each side of a partition with its size and whether it is a majority. */
function Majorities({ frame, layout, off }: { frame: Frame; layout: Layout; off: readonly number[] }) {
  const size = layout.small ? 14 : 17 * layout.scale;
  const count = frame.members.length;
  const rest = frame.members.filter((m) => !off.includes(m.id) && m.role !== "down").map((m) => m.id);
  return (
    <>
      {off.map((id) => {
        const at = layout.members[id - 1] ?? { x: 0, y: 0 };
        const gap = layout.radius + (layout.small ? 10 : 18);
        const [words, part] = ["no majority:", `1 of ${count}`];
        return at.x - gap > size * 6 ? (
          <Note
            key={id}
            at={{ x: at.x - gap, y: at.y - size * 0.2 }}
            lines={[words, part]}
            size={size}
            kind="bad f-end"
          />
        ) : (
          <Note
            key={id}
            at={{ x: Math.max(at.x, size * 5), y: at.y - gap }}
            lines={[`${words} ${part}`]}
            size={size}
            kind="bad"
          />
        );
      })}
      {off.length > 0 && rest.length >= majority(frame) && (
        <Note
          at={amid(rest, layout)}
          lines={[`majority: ${rest.length} of ${count}`]}
          size={size}
          kind="good"
        />
      )}
    </>
  );
}

/** Returns a position for a label in the middle of a group of members. */
function amid(ids: readonly number[], { members, radius }: Layout): Point {
  const all = ids.flatMap((id) => members[id - 1] ?? []);
  const mean = (v: (p: Point) => number) => all.reduce((sum, p) => sum + v(p), 0) / all.length;
  const [x, y] = [mean((p) => p.x), mean((p) => p.y)];
  const sideBySide = all.every((p) => Math.abs(p.y - y) < radius);
  // Avoid the point where their links cross.
  return { x, y: y + radius * (sideBySide ? -1.6 : all.length > 3 ? 0.7 : -0.3) };
}

interface ClientsProps {
  frame: Frame;
  layout: Layout;
  guests: readonly Guest[];
  offers: readonly Offer[];
}

function Clients({ frame, layout, guests, offers }: ClientsProps) {
  return (
    <>
      {guests.map((guest, i) => {
        const client = frame.clients.find((c) => c.name === guest.name);
        const at = layout.clients[i];
        const offered = offers.some((o) => o.client === guest.name);
        if (!at || !(client?.member || offered)) return null;
        return (
          <Client
            key={guest.name}
            guest={guest}
            client={client}
            at={at}
            layout={layout}
            now={frame.time}
            quiet={offered}
          />
        );
      })}
    </>
  );
}

interface ClientProps {
  guest: Guest;
  /** Undefined until the client has sent a request. */
  client: ClientState | undefined;
  at: Point;
  layout: Layout;
  now: number;
  /** Set if an action button occupies the position of the response. */
  quiet: boolean;
}

function Client({ guest, client, at, layout, now, quiet }: ClientProps) {
  const { small, scale, width } = layout;
  const side = boxOf(layout);
  const member = layout.members[(client?.member || guest.member) - 1];
  const size = small ? 14 : 17 * scale;
  const answer = client && !quiet ? answerOf(client, now) : undefined;
  const beside =
    member && at.x > member.x && at.x + side / 2 + 10 + (answer?.text.length ?? 0) * size * 0.58 <= width;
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
        {guest.name}
      </text>
      {answer && (
        <Note
          at={
            beside
              ? { x: at.x + side / 2 + 10, y: at.y + size * 0.36 }
              : { x: Math.max(at.x, answer.text.length * size * 0.29), y: at.y + side / 2 + size * 1.1 }
          }
          lines={[answer.text]}
          size={size}
          kind={`${answer.kind} ${beside ? "f-start" : ""}`}
        />
      )}
    </>
  );
}

/** The width of a client's box. */
function boxOf({ small, scale }: Layout): number {
  return small ? 26 : 36 * scale;
}

interface OfferProps {
  offer: Offer;
  layout: Layout;
  guests: readonly Guest[];
  onAct: (action: string) => void;
}

/** An action button next to its target. Goals renders a duplicate for keyboards and screen readers. */
function OfferButton({ offer, layout, guests, onAct }: OfferProps) {
  const { x, y } = placeOf(offer, layout, guests);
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
function placeOf(offer: Offer, layout: Layout, guests: readonly Guest[]): Point {
  const { small, width, height, scale, radius, members } = layout;
  const half = (offer.text.length * (small ? 7.5 : 9 * scale) + (small ? 24 : 36)) / 2;
  const within = (x: number) => Math.min(width - half, Math.max(half, x));
  const box = boxOf(layout) / 2;
  const i = guests.findIndex((g) => g.name === offer.client);
  const client = layout.clients[i];
  const member = members[(guests[i]?.member ?? offer.member) - 1];
  const [top, bottom] = [Math.min(...members.map((m) => m.y)), Math.max(...members.map((m) => m.y))];
  const isFirst = member !== undefined && member.y < top + radius;
  if (client && member) {
    const x = client.x + box + (small ? 6 : 10) + half;
    const edge = width + (small ? 6 : 0); // the window is a little wider than the figure
    if (client.x > member.x && x + half <= edge) return { x, y: client.y };
    if (isFirst) return { x: member.x - radius - 10 - half, y: client.y };
    return { x: within(client.x), y: client.y + (client.y > height * 0.7 ? -1 : 1) * (box + 26) };
  }
  if (!member) return { x: width / 2, y: height / 2 };
  if (isCut(offer) || isHeal(offer)) {
    const [left, , right] = cutAround(layout, member);
    const end = right.x + half <= width && right.y < height - 22 ? right : left;
    return { x: within(end.x), y: end.y };
  }
  if (isFirst && small) return { x: member.x - radius - 10 - half, y: member.y };
  if (isFirst) return { x: member.x, y: member.y + radius + 72 * scale };
  if (member.y > bottom - radius) return { x: within(member.x), y: member.y - radius - (small ? 36 : 44) };
  return { x: member.x + (member.x < width / 2 ? 1 : -1) * (radius + 10 + half), y: member.y };
}
