import { useRef } from "preact/hooks";
import type { Offer, Outcome, Request } from "../../engine/lesson";
import type { Frame } from "../../engine/types";
import { ClientBox } from "../../shared/figure/client";
import { Figure, Note } from "../../shared/figure/figure";
import { isolatedMembers, quorumSize } from "../../shared/figure/frame";
import type { FigureLayout } from "../../shared/figure/layout";
import type { Point } from "../../shared/geometry";
import { useSize } from "../../shared/size";
import { presenter } from "../../shared/theme";
import { LogTails } from "./log-tails";
import { type LessonClient, layOutLesson } from "./ring-layout";

interface RingProps {
  frame: Frame;
  requests: readonly Request[];
  offers: readonly Offer[];
  onMessage: (id: number) => void;
}

/** The members in a ring, with their timers, votes and messages, and the clients with their last responses. */
export function Ring({ frame, requests, offers, onMessage }: RingProps) {
  const box = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(box, { width: 780, height: 600 });
  // A client stands beside the first member that it has contacted, or is about to.
  const clients = [...requests, ...offers]
    .filter((c, i, all) => c.client !== "" && all.findIndex((x) => x.client === c.client) === i)
    .map((c): LessonClient => ({ name: c.client, member: c.member }));
  const layout = layOutLesson(width, height, frame.members.length, clients, presenter.value ? 1.25 : 1);
  const isolated = isolatedMembers(frame).filter((id) => frame.members[id - 1]?.role !== "down");
  return (
    <div class="figure fig" ref={box}>
      <Figure
        frame={frame}
        layout={layout}
        isolated={isolated}
        labels="term"
        onMessage={(message) => message.name && onMessage(message.id)}
        clients={clients.map((c) => c.name)}
        background={clients.map((c, i) => (
          <Client
            key={c.name}
            client={c}
            last={requests.findLast((r) => r.client === c.name)}
            at={layout.clients[i] ?? { x: 0, y: 0 }}
            layout={layout}
          />
        ))}
      >
        <LogTails members={frame.members} layout={layout} />
        <QuorumNotes frame={frame} layout={layout} isolated={isolated} />
        <VoteCounts frame={frame} layout={layout} />
      </Figure>
    </div>
  );
}

/** Says at each candidate how many votes it has received, including its own. */
function VoteCounts({ frame, layout }: { frame: Frame; layout: FigureLayout }) {
  const size = layout.compact ? 13 : 17 * layout.scale;
  return (
    <>
      {frame.members.map((m, i) => {
        const at = layout.members[i];
        if (!at || m.role !== "candidate") return null;
        const votes = 1 + (m.peers?.filter((p) => p.vote === "granted").length ?? 0);
        const y = at.y + layout.radius + size * (m.log.length > 0 ? 3.4 : 1.3);
        const lines = [`${votes} of ${frame.members.length} votes`];
        return <Note key={m.id} at={{ x: at.x, y }} lines={lines} size={size} kind="vote" />;
      })}
    </>
  );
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
            at={{ x: Math.max(at.x - size, size * 2.9), y: at.y - gap - size * 1.2 }}
            lines={["no majority", part]}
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

/** The colour of a response, as a class of Note. */
const outcomeKinds: Record<Outcome, string> = {
  pending: "",
  succeeded: "good",
  stale: "warn",
  refused: "warn",
  unknown: "warn",
};

/** Draws a client's box, the line to its member, and the response to its last request. */
function Client(props: { client: LessonClient; last: Request | undefined; at: Point; layout: FigureLayout }) {
  const { client, last, at, layout } = props;
  const side = clientBoxSize(layout);
  const member = layout.members[(last ?? client).member - 1];
  const size = layout.compact ? 14 : 17 * layout.scale;
  const half = (last?.response.length ?? 0) * size * 0.29;
  const beside = member && at.x > member.x && at.x + side / 2 + 10 + 2 * half <= layout.width;
  return (
    <>
      <ClientBox at={at} member={member} width={side} height={side} fontSize={size}>
        {client.name}
      </ClientBox>
      {last && (
        <Note
          at={
            beside
              ? { x: at.x + side / 2 + 10, y: at.y + size * 0.36 }
              : { x: Math.min(layout.width - half, Math.max(at.x, half)), y: at.y - side / 2 - size * 0.5 }
          }
          lines={[last.response]}
          size={size}
          kind={`${outcomeKinds[last.outcome]} ${beside ? "f-start" : ""}`}
        />
      )}
    </>
  );
}

/** Returns the side length of a client's square, in pixels. */
function clientBoxSize({ compact, scale }: FigureLayout): number {
  return compact ? 26 : 36 * scale;
}
