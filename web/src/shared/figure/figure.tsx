import type { ComponentChildren, JSX, SVGAttributes } from "preact";
import type { Message } from "../../engine/types";
import { heading, messageProgress, type Point, px } from "../geometry";
import { termClass } from "../term";
import { type Arrow, Arrows } from "./arrows";
import type { FigureFrame, FigureMember } from "./frame";
import { type FigureLayout, memberPosition, routerOf } from "./layout";
import { MemberNode, roleLabel } from "./member";
import { isRoutine, messageName, styleOf } from "./message";
import { type Curve, pathOf, type Shape } from "./routes";

/** The cluster state that Figure draws, with its layout, highlights and annotations. */
interface FigureProps {
  frame: FigureFrame;
  layout: FigureLayout;
  /** The members that are isolated from all others. */
  isolated: readonly number[];
  /** The ID of a member to outline as about to be partitioned from the others, or 0 if there is none. */
  previewed?: number;
  /** Handles a click on a member. Without it, members are not interactive. */
  onMember?: (id: number) => void;
  /** Returns the name of a member's button. The default says that a click isolates the member. */
  memberTitle?: (member: FigureMember) => string;
  /** Returns further attributes of a member's button. */
  memberButton?: (member: FigureMember) => ButtonAttributes;
  /** Handles a click on a message. Without it, messages are not interactive. */
  onMessage?: ((message: Message) => void) | undefined;
  /** Whether to also draw the replies that change nothing, such as those to heartbeats. */
  allMessages?: boolean;
  /** The partition boundaries to draw. The default is one around each isolated member. */
  boundaries?: readonly Curve[];
  /** If set, members that are labelled with their term also show their value of this key. */
  valueKey?: string | undefined;
  /** Whether each member is labelled with its stored value ("number"), or with its role and term ("term"). */
  labels?: "number" | "term";
  /** The members involved in a violation. They get a red ring. */
  highlighted?: readonly number[];
  /** The annotations that the labels of messages must not cover. */
  reserved?: readonly Shape[];
  /** Content drawn behind the members. */
  background?: ComponentChildren;
  /** Annotations drawn on top. */
  children?: ComponentChildren;
}

/** The members of a cluster in a ring, with their links and the messages in flight. */
export function Figure({
  frame,
  layout,
  isolated,
  previewed = 0,
  onMember,
  memberTitle = (m) => memberButtonLabel(m, isolated.includes(m.id)),
  memberButton,
  onMessage,
  allMessages = false,
  boundaries = isolated.map((id) => isolationCurve(layout, memberPosition(layout, id))),
  valueKey,
  labels = "number",
  highlighted = [],
  reserved = [],
  background,
  children,
}: FigureProps): JSX.Element {
  const isPreviewed = previewed !== 0 && !isolated.includes(previewed);
  const arrows = frame.messages
    .filter((m) => allMessages || isVisible(m))
    .sort((a, b) => Number(isRoutine(a)) - Number(isRoutine(b)))
    .map((m) => arrowOf(m, frame, onMessage));
  return (
    // biome-ignore lint/a11y/useSemanticElements: an SVG can't be a fieldset.
    <svg role="group" aria-label="The cluster" viewBox={`0 0 ${layout.width} ${layout.height}`}>
      <Links frame={frame} layout={layout} />
      {background}
      {boundaries.map((curve, i) => (
        <Boundary key={i} curve={curve} scale={layout.scale} />
      ))}
      {isPreviewed && (
        <g class="f-preview">
          <Boundary curve={isolationCurve(layout, memberPosition(layout, previewed))} scale={layout.scale} />
        </g>
      )}
      <Arrows
        router={routerOf(layout)}
        arrows={arrows}
        size={layout.compact ? 12 : 13 * layout.scale}
        reserved={reserved}
      />
      {frame.members.map((m) => (
        <g
          key={m.id}
          {...(onMember && { ...svgButton(() => onMember(m.id)), class: "f-target", ...memberButton?.(m) })}
        >
          {onMember && <title>{memberTitle(m)}</title>}
          <MemberNode
            member={m}
            at={memberPosition(layout, m.id)}
            radius={layout.radius}
            now={frame.time}
            isolated={isolated.includes(m.id)}
            labels={labels}
            valueKey={valueKey}
            highlighted={highlighted.includes(m.id)}
          />
        </g>
      ))}
      {children}
    </svg>
  );
}

/** Returns a member's accessible name, which includes what a click does. */
function memberButtonLabel(m: FigureMember, isolated: boolean): string {
  const act = m.role === "down" ? "start" : isolated ? "reconnect" : "isolate";
  return `${m.name}, ${roleLabel(m, isolated)}: ${act}`;
}

type ButtonAttributes = SVGAttributes<SVGGElement>;

/** Returns the attributes that make an SVG group a button, since SVG has no button element. */
export function svgButton(onPress: () => void): ButtonAttributes {
  return {
    role: "button",
    tabindex: 0,
    onClick: onPress,
    onKeyDown: (event) => {
      if (event.key !== "Enter" && event.key !== " ") return;
      event.preventDefault();
      onPress();
    },
  };
}

/** Whether `m` is a heartbeat, is lost, or advances an election, replication or a client request. */
function isVisible(m: Message): boolean {
  return m.significant === true || m.lost || m.kind === "heartbeat";
}

/** The lines between connected members. */
function Links({ frame, layout }: { frame: FigureFrame; layout: FigureLayout }) {
  const isBlocked = (a: number, b: number) => frame.blockedLinks.some((c) => c.from === a && c.to === b);
  const line = (a: number, b: number) => {
    const curve = routerOf(layout).route(`S${a}`, `S${b}`, 0);
    return curve ? pathOf(curve) : "";
  };
  const lines = frame.members.flatMap((a) =>
    frame.members
      .filter((b) => a.id < b.id && !isBlocked(a.id, b.id) && !isBlocked(b.id, a.id))
      .map((b) => line(a.id, b.id)),
  );
  return <path class="f-link" d={lines.join("")} />;
}

/** Returns the arrow of a message in flight. If it is lost, it ends halfway. */
export function arrowOf(m: Message, frame: FigureFrame, onPress?: FigureProps["onMessage"]): Arrow {
  const client = frame.clients.findIndex((c) => c.name === m.client);
  const [sender, receiver] = [m.from, m.to].map((id) => (id === 0 ? m.client : `S${id}`));
  return {
    ...styleOf(m),
    key: m.id,
    from: m.from === 0 ? `client ${client}` : `S${m.from}`,
    to: m.to === 0 ? `client ${client}` : `S${m.to}`,
    progress: messageProgress(m, frame.time),
    lostAt: m.lost ? 0.5 : undefined,
    attributes: { "data-id": m.id, ...(onPress && svgButton(() => onPress(m))) },
    title: onPress && `${messageName(m)}, from ${sender} to ${receiver}`,
  };
}

/** The line from the client with the index `client` to a member, if that is in the figure. */
export function ClientLine(props: { layout: FigureLayout; client: number; member: number; kind?: string }) {
  const curve = routerOf(props.layout).route(`client ${props.client}`, `S${props.member}`, 0);
  return curve ? <path class={props.kind ?? "f-client-line"} d={pathOf(curve)} /> : null;
}

/** SVG path data for the scissors icon, 16 pixels wide. */
export const scissorsPath =
  "M5.7 4a2.2 2.2 0 1 1-4.4 0a2.2 2.2 0 1 1 4.4 0zM5.7 12a2.2 2.2 0 1 1-4.4 0a2.2 2.2 0 1 1 4.4 0zM5.3 5.3 14 11.5M5.3 10.7 14 4.5";

/** Returns the quadratic Bézier curve that separates the member drawn at `at` from the other members. */
export function isolationCurve({ members, radius }: FigureLayout, at: Point): Curve {
  const middle = {
    x: members.reduce((sum, p) => sum + p.x, 0) / members.length,
    y: members.reduce((sum, p) => sum + p.y, 0) / members.length,
  };
  const length = Math.hypot(middle.x - at.x, middle.y - at.y) || 1;
  const u = { x: (middle.x - at.x) / length, y: (middle.y - at.y) / length };
  const offsetBy = (along: number, aside: number) => ({
    x: at.x + u.x * along - u.y * aside,
    y: at.y + u.y * along + u.x * aside,
  });
  const [ends, deep, wide] = [0.8, 2.15, 1.95];
  return [
    offsetBy(radius * ends, radius * wide),
    offsetBy(radius * deep, 0),
    offsetBy(radius * ends, -radius * wide),
  ];
}

/** A partition boundary, with scissors at its start. */
function Boundary({ curve: [from, bend, to], scale }: { curve: Curve; scale: number }) {
  return (
    <>
      <path
        class="f-partition"
        d={`M${px(from.x)} ${px(from.y)}Q${px(bend.x)} ${px(bend.y)} ${px(to.x)} ${px(to.y)}`}
      />
      <Scissors at={from} degrees={heading({ from, to: bend })} scale={scale} />
    </>
  );
}

/** The sign of a partition. */
export function Scissors({ at, degrees, scale }: { at: Point; degrees: number; scale: number }) {
  return (
    <g transform={`translate(${px(at.x)} ${px(at.y)}) rotate(${px(degrees)}) scale(${px(scale)})`}>
      <circle class="f-scissors-background" r="15" />
      <path class="f-scissors" transform="scale(1.35) translate(-8 -8)" d={scissorsPath} />
    </g>
  );
}

/** The position, text and font size (in pixels) of an annotation in a figure. */
interface NoteProps {
  at: Point;
  lines: readonly string[];
  size: number;
  /** The annotation's CSS classes: "bad", "good" or "vote" for colour, "f-start" or "f-end" for alignment. */
  kind?: string;
}

/** A multi-line text annotation. */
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

/** The position, text and term of a log entry drawn in a figure. */
interface LogEntryProps {
  at: Point;
  scale: number;
  label: string;
  term: number;
  /** Whether another leader has overwritten the entry. */
  overwritten: boolean;
}

/** A single log entry, drawn next to a member. */
export function LogEntry({ at, scale, label, term, overwritten }: LogEntryProps): JSX.Element {
  return (
    <g transform={`translate(${px(at.x)} ${px(at.y)}) scale(${px(scale)})`}>
      <rect class={`f-entry ${termClass(term)}`} x="-21" y="-13" width="42" height="26" rx="5" />
      <text y="5" font-size="14" font-weight="650">
        {label}
      </text>
      {overwritten && <path class="f-strike" d="M-24 0H24" />}
    </g>
  );
}
