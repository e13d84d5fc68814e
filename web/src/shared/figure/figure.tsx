import type { ComponentChildren, JSX } from "preact";
import type { Message } from "../../engine/types";
import { type Point, progress, px } from "../geometry";
import { Glyph } from "../glyph";
import { termClass } from "../term";
import type { Shown, ShownMember } from "./frame";
import { between, type Layout } from "./layout";
import { MemberSign, roleWord } from "./member";

interface FigureProps {
  frame: Shown;
  layout: Layout;
  /** The members that are cut off from all others. */
  off: readonly number[];
  /** The member around which a cut is only shown, 0 for none. */
  aimed?: number;
  /** What a click on a member does. Without it, members are no buttons. */
  onMember?: (id: number) => void;
  /** What stands in a member: the number that it holds, or its role and term. */
  shows?: "number" | "term";
  /** The members with a red ring, because something broke there. */
  marked?: readonly number[];
  /** The names of the clients in the order of their places. Without it, they have the order of the frame. */
  clients?: readonly string[];
  /** What stands behind the members. */
  behind?: ComponentChildren;
  /** What is written at the things. */
  children?: ComponentChildren;
}

/** A cluster, its clients and its messages, at the size of its box. */
export function Figure({
  frame,
  layout,
  off,
  aimed = 0,
  onMember,
  shows = "number",
  marked = [],
  clients = frame.clients.map((c) => c.name),
  behind,
  children,
}: FigureProps): JSX.Element {
  const place = (id: number) => layout.members[id - 1] ?? { x: 0, y: 0 };
  const around = [...off, ...(aimed ? [aimed] : [])];
  return (
    // biome-ignore lint/a11y/useSemanticElements: a picture with buttons in it is no fieldset.
    <svg role="group" aria-label="The cluster" viewBox={`0 0 ${layout.width} ${layout.height}`}>
      <Links frame={frame} layout={layout} />
      {behind}
      {around.map((id) => (
        <CutOff key={id} layout={layout} at={place(id)} ghost={!off.includes(id)} />
      ))}
      {frame.messages.filter(isShown).map((m) => (
        <Flying key={m.id} message={m} now={frame.time} layout={layout} clients={clients} />
      ))}
      {frame.members.map((m) => {
        const sign = (
          <MemberSign
            member={m}
            at={place(m.id)}
            radius={layout.radius}
            now={frame.time}
            off={off.includes(m.id)}
            shows={shows}
            marked={marked.includes(m.id)}
          />
        );
        return onMember ? (
          <Target key={m.id} words={wordsFor(m, off.includes(m.id))} onPress={() => onMember(m.id)}>
            {sign}
          </Target>
        ) : (
          <g key={m.id}>{sign}</g>
        );
      })}
      {children}
    </svg>
  );
}

/** What a click on a member does, for its name. */
function wordsFor(m: ShownMember, off: boolean): string {
  const act = m.role === "down" ? "start" : off ? "reconnect" : "cut off";
  return `${m.name}, ${roleWord(m, off)}: ${act}`;
}

/** A button in a picture. */
function Target({
  words,
  onPress,
  children,
}: {
  words: string;
  onPress: () => void;
  children: ComponentChildren;
}) {
  return (
    // biome-ignore lint/a11y/useSemanticElements: there are no buttons in pictures.
    <g
      class="f-target"
      role="button"
      tabIndex={0}
      onClick={onPress}
      onKeyDown={(event) => {
        if (event.key !== "Enter" && event.key !== " ") return;
        event.preventDefault();
        onPress();
      }}
    >
      <title>{words}</title>
      {children}
    </g>
  );
}

function isShown(m: Message): boolean {
  return m.matters === true || m.lost || m.kind === "heartbeat";
}

/** The lines between members that reach each other. In a row, those of distant ones pass below the others. */
function Links({ frame, layout }: { frame: Shown; layout: Layout }) {
  const isCut = (a: number, b: number) => frame.cuts.some((c) => c.from === a && c.to === b);
  const line = (a: number, b: number) => {
    const [from, to] = [layout.members[a - 1], layout.members[b - 1]];
    if (!from || !to) return "";
    const around =
      layout.row && b - a > 1 ? `Q${px((from.x + to.x) / 2)} ${px(from.y + layout.radius * 2.5)} ` : "L";
    return `M${px(from.x)} ${px(from.y)}${around}${px(to.x)} ${px(to.y)}`;
  };
  const lines = frame.members.flatMap((a) =>
    frame.members
      .filter((b) => a.id < b.id && !isCut(a.id, b.id) && !isCut(b.id, a.id))
      .map((b) => line(a.id, b.id)),
  );
  return <path class="f-link" d={lines.join("")} />;
}

/** A message on its way. One that a cut holds back ends at the cut, with a cross. */
function Flying({
  message: m,
  now,
  layout,
  clients,
}: {
  message: Message;
  now: number;
  layout: Layout;
  clients: readonly string[];
}) {
  const client = layout.clients[clients.indexOf(m.client ?? "")];
  if (layout.row && Math.abs(m.from - m.to) > 1) return null; // others are in between
  const from = m.from === 0 ? client : layout.members[m.from - 1];
  const to = m.to === 0 ? client : layout.members[m.to - 1];
  if (!from || !to) return null;
  const rim = layout.radius + 22 * layout.scale;
  if (Math.hypot(to.x - from.x, to.y - from.y) < 2 * rim) return null; // no room between them
  const at = between(from, to, progress(m, now), m.from === 0 ? 36 : rim, m.to === 0 ? 36 : rim);
  const heading = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI;
  const ended = m.lost && now - m.sent > (m.arrives - m.sent) / 2;
  return (
    <g transform={`translate(${px(at.x)} ${px(at.y)}) scale(${px(layout.scale)})`}>
      {ended ? <path class="f-gone" d="M-6-6 6 6M6-6-6 6" /> : <Glyph message={m} heading={heading} />}
    </g>
  );
}

/** The drawing of a cut, 16 pixels wide. */
export const scissors =
  "M5.7 4a2.2 2.2 0 1 1-4.4 0a2.2 2.2 0 1 1 4.4 0zM5.7 12a2.2 2.2 0 1 1-4.4 0a2.2 2.2 0 1 1 4.4 0zM5.3 5.3 14 11.5M5.3 10.7 14 4.5";

/** The ends of a cut around a member, open to the outside, and the point towards which it bends. */
export function cutAround(
  { members, radius, logs }: Layout,
  at: Point,
): [from: Point, bend: Point, to: Point] {
  const middle = {
    x: members.reduce((sum, p) => sum + p.x, 0) / members.length,
    y: members.reduce((sum, p) => sum + p.y, 0) / members.length,
  };
  const length = Math.hypot(middle.x - at.x, middle.y - at.y) || 1;
  const u = { x: (middle.x - at.x) / length, y: (middle.y - at.y) / length };
  const put = (along: number, aside: number) => ({
    x: at.x + u.x * along - u.y * aside,
    y: at.y + u.y * along + u.x * aside,
  });
  const [ends, deep, wide] = logs ? [0.85, 3.75, 3.1] : [0.8, 2.15, 1.95];
  return [put(radius * ends, radius * wide), put(radius * deep, 0), put(radius * ends, -radius * wide)];
}

/** A cut around a member, open to the outside. */
function CutOff({ layout, at, ghost }: { layout: Layout; at: Point; ghost: boolean }) {
  const [from, bend, to] = cutAround(layout, at);
  const turned = (Math.atan2(bend.y - from.y, bend.x - from.x) * 180) / Math.PI;
  return (
    <g class={ghost ? "f-ghost" : ""}>
      <path
        class="f-cut"
        d={`M${px(from.x)} ${px(from.y)}Q${px(bend.x)} ${px(bend.y)} ${px(to.x)} ${px(to.y)}`}
      />
      <g
        transform={`translate(${px(from.x)} ${px(from.y)}) rotate(${px(turned)}) scale(${px(layout.scale)})`}
      >
        <circle class="f-snip" r="15" />
        <path class="f-scissors" transform="scale(1.35) translate(-8 -8)" d={scissors} />
      </g>
    </g>
  );
}

interface NoteProps {
  at: Point;
  lines: readonly string[];
  size: number;
  /** Classes: bad, good or vote for the colour, f-start or f-end for the side at which it begins or ends. */
  kind?: string;
}

/** Words at a thing, a line each. */
export function Note({ at, lines, size, kind = "" }: NoteProps): JSX.Element {
  return (
    <>
      {lines.map((line, i) => (
        <text key={line} class={`f-note ${kind}`} x={px(at.x)} y={px(at.y + i * size * 1.3)} font-size={size}>
          {line}
        </text>
      ))}
    </>
  );
}

interface EntryProps {
  at: Point;
  scale: number;
  label: string;
  term: number;
  /** Whether it was replaced. */
  gone: boolean;
}

/** An entry of a log that only some members have. */
export function EntrySign({ at, scale, label, term, gone }: EntryProps): JSX.Element {
  return (
    <g transform={`translate(${px(at.x)} ${px(at.y)}) scale(${px(scale)})`}>
      <rect class={`f-entry ${termClass(term)}`} x="-21" y="-13" width="42" height="26" rx="5" />
      <text y="5" font-size="14" font-weight="650">
        {label}
      </text>
      {gone && <path class="f-gone" d="M-24 0H24" />}
    </g>
  );
}
