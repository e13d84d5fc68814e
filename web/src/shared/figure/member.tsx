import type { ComponentChildren } from "preact";
import { type Point, px } from "../geometry";
import type { FigureMember } from "./frame";

/** The member that MemberNode draws, with its center and radius in pixels. */
interface MemberProps {
  member: FigureMember;
  at: Point;
  radius: number;
  /** The current time in simulated nanoseconds, for drawing the election timer. */
  now: number;
  /** Whether the member is isolated from all others. */
  isolated: boolean;
  /** Whether the label shows the member's stored value ("number") or its term. */
  labels: "number" | "term";
  /** If set, the label with the term also shows the member's value of this key. */
  valueKey?: string | undefined;
  /** Whether the member gets a red ring, because it is involved in a violation. */
  highlighted: boolean;
}

/** SVG path data for the crown that marks a leader. */
const crownPath = "M-10 0-11-10-5-5.5 0-13 5-5.5 11-10 10 0z";

interface MemberShapeProps extends Pick<MemberProps, "at" | "radius" | "highlighted"> {
  role: FigureMember["role"];
  /** Further CSS classes. */
  kind?: string;
  /** The part of the election timeout that remains. */
  timer: number;
  children: ComponentChildren;
}

/** A member in any figure. Fill, crown and shape show its role; the outer ring shows its election timer. */
export function MemberShape(props: MemberShapeProps) {
  const { at, radius, highlighted, kind = "", timer, children } = props;
  const role = props.role === "pre-candidate" ? "candidate" : props.role;
  const circumference = 2 * Math.PI * (radius - 2.5);
  const isSmall = radius < 38;
  return (
    <g
      class={`f-member ${role} ${kind}${isSmall ? " small" : ""}`}
      transform={`translate(${px(at.x)} ${px(at.y)})`}
    >
      <circle class="f-track" r={radius - 2.5} />
      <circle
        class="f-timer"
        r={radius - 2.5}
        transform="rotate(-90)"
        stroke-dasharray={`${px(circumference * timer)} ${px(circumference)}`}
      />
      {role === "candidate" ? (
        <polygon class="f-body" points={hexagon(radius - (isSmall ? 3 : 6))} />
      ) : (
        <circle class="f-body" r={radius - (isSmall ? 4 : 8)} />
      )}
      {role === "leader" && (
        <path
          class="f-crown"
          d={crownPath}
          transform={`translate(0 ${px(2 - radius)}) scale(${px(Math.max(1, radius / 42))})`}
        />
      )}
      {highlighted && <circle class="f-highlight" r={radius + 5} />}
      {children}
    </g>
  );
}

/** A member of a running cluster, with its labels. */
export function MemberNode(props: MemberProps) {
  const { member, radius, now, isolated, labels, valueKey } = props;
  const kind = `${isolated ? "isolated " : ""}${member.kind ?? "voter"}`;
  return (
    <MemberShape {...props} role={member.role} kind={kind} timer={timerFraction(member, now)}>
      {labels === "number" ? (
        <ValueLabel member={member} radius={radius} isolated={isolated} />
      ) : (
        <TermLabel member={member} radius={radius} isolated={isolated} valueKey={valueKey} />
      )}
    </MemberShape>
  );
}

/** The member to label, and its radius in pixels, which determines the font size. */
interface LabelProps {
  member: FigureMember;
  radius: number;
  isolated: boolean;
}

/** The text inside a member: its name, the value that it stores, and its role unless it is a follower. */
function ValueLabel({ member, radius, isolated }: LabelProps) {
  // Candidates get no role label: the word does not fit, and their hexagonal shape already shows the role.
  const candidate = member.role.endsWith("candidate");
  return (
    <>
      <text y={px(-radius * 0.33)} font-size={px(Math.max(13, radius * 0.25))} font-weight="600">
        {member.name}
      </text>
      <text y={px(radius * 0.25)} font-size={px(radius * 0.62)} font-weight="700">
        {member.value ?? "0"}
      </text>
      {member.role !== "follower" && !(candidate && radius < 50) && (
        <text y={px(radius * 0.57)} font-size={px(Math.max(12, radius * 0.22))} font-weight="600">
          {candidate ? "candidate" : roleLabel(member, isolated)}
        </text>
      )}
    </>
  );
}

/** The text inside a member: its name, its value of `valueKey`, its role and its term, as far as they fit. */
function TermLabel({ member, radius, isolated, valueKey }: LabelProps & { valueKey: string | undefined }) {
  const small = Math.max(11.5, radius * 0.23);
  const value = valueKey && member.value && radius >= 30 && formatValue(valueKey, member.value, radius);
  const role = roleLabel(member, isolated);
  // Fill and shape show the other roles.
  const needsRole = member.role === "down" || role === "learner";
  const hasRoomForBoth = radius >= (value ? 52 : 40);

  const nameSize = value ? Math.max(13, radius * 0.28) : Math.max(radius < 26 ? 15 : 17, radius * 0.4);
  const lines: [text: string, size: number, weight: number][] = [[member.name, nameSize, 700]];
  if (value) lines.push([value, Math.max(13, radius * (value.length > 9 ? 0.25 : 0.31)), 700]);
  if (hasRoomForBoth || (needsRole && radius >= 26)) lines.push([role, small, 600]);
  if (hasRoomForBoth || (!needsRole && radius >= 26)) lines.push([`term ${member.term}`, small, 400]);

  const heightOf = (count: number) => lines.slice(0, count).reduce((sum, [, size]) => sum + size * 1.12, 0);
  const top = -heightOf(lines.length) / 2;
  return (
    <>
      {lines.map(([text, size, weight], i) => (
        <text key={i} y={px(top + heightOf(i) + size * 0.9)} font-size={px(size)} font-weight={weight}>
          {text}
        </text>
      ))}
    </>
  );
}

/** Formats a value as "x = 19", or as "19" if only that fits into a member. Half a value would be another one. */
function formatValue(key: string, value: string, radius: number): string | undefined {
  return [`${key} = ${value}`, value].find((text) => text.length <= radius / 4.3);
}

/** Returns the label for a role. An isolated leader gets a question mark, because it may have been deposed. */
export function roleLabel(m: Pick<FigureMember, "role" | "kind" | "fatalError">, isolated = false): string {
  if (m.fatalError !== undefined) return "dead";
  if (m.role === "leader" && isolated) return "leader?";
  if (m.role === "follower" && m.kind === "learner") return "learner";
  return m.role === "pre-candidate" ? "pre-vote" : m.role;
}

/**
 * Returns the fraction (0 to 1) of the election timeout of `m` that remains at the simulated time `now`.
 * Returns 1 for a leader.
 */
export function timerFraction(m: FigureMember, now: number): number {
  if (m.role === "leader") return 1;
  if (m.timerUntil <= m.timerFrom) return 0;
  return Math.min(1, Math.max(0, (m.timerUntil - now) / (m.timerUntil - m.timerFrom)));
}

/** Returns the SVG `points` attribute of a regular hexagon around the origin. */
function hexagon(radius: number): string {
  return Array.from({ length: 6 }, (_, i) => {
    const angle = (i * Math.PI) / 3;
    return `${px(Math.cos(angle) * radius)},${px(Math.sin(angle) * radius)}`;
  }).join(" ");
}
