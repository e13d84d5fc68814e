import { type Point, px } from "../geometry";
import type { ShownMember } from "./frame";

interface MemberProps {
  member: ShownMember;
  at: Point;
  radius: number;
  /** The simulated time, for its timer. */
  now: number;
  /** Whether the member is isolated from all others. */
  off: boolean;
  shows: "number" | "term";
  /** Whether it has a red ring. */
  marked: boolean;
}

const crown = "M-10 0-11-10-5-5.5 0-13 5-5.5 11-10 10 0z";

/** A member in a figure. Fill, crown and shape show its role; the outer ring shows its election timer. */
export function MemberSign({ member, at, radius, now, off, shows, marked }: MemberProps) {
  const role = member.role === "pre-candidate" ? "candidate" : member.role;
  const round = 2 * Math.PI * (radius - 2.5);
  return (
    <g class={`f-member ${role}${off ? " off" : ""}`} transform={`translate(${px(at.x)} ${px(at.y)})`}>
      <circle class="f-track" r={radius - 2.5} />
      <circle
        class="f-timer"
        r={radius - 2.5}
        transform="rotate(-90)"
        stroke-dasharray={`${px(round * left(member, now))} ${px(round)}`}
      />
      {role === "candidate" ? (
        <polygon class="f-body" points={hexagon(radius - 6)} />
      ) : (
        <circle class="f-body" r={radius - 8} />
      )}
      {role === "leader" && (
        <path
          class="f-crown"
          d={crown}
          transform={`translate(0 ${px(2 - radius)}) scale(${px(Math.max(1, radius / 42))})`}
        />
      )}
      {marked && <circle class="f-marked" r={radius + 5} />}
      {shows === "number" ? (
        <NumberWords member={member} radius={radius} off={off} />
      ) : (
        <TermWords member={member} radius={radius} off={off} />
      )}
    </g>
  );
}

interface WordsProps {
  member: ShownMember;
  radius: number;
  off: boolean;
}

function NumberWords({ member, radius, off }: WordsProps) {
  // "candidate" does not fit into a small hexagon. The shape and the note below it convey the role.
  const candidate = roleWord(member, off) === "candidate";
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
          {roleWord(member, off)}
        </text>
      )}
    </>
  );
}

function TermWords({ member, radius, off }: WordsProps) {
  // A small member has no room for the role, but its shape shows it.
  const small = radius < 40;
  return (
    <>
      <text
        y={px(radius * (small ? -0.05 : -0.18))}
        font-size={px(Math.max(15, radius * 0.4))}
        font-weight="700"
      >
        {member.name}
      </text>
      {!small && (
        <text y={px(radius * 0.14)} font-size={px(Math.max(11.5, radius * 0.24))} font-weight="600">
          {roleWord(member, off)}
        </text>
      )}
      <text y={px(radius * 0.45)} font-size={px(Math.max(11.5, radius * 0.24))}>
        term {member.term}
      </text>
    </>
  );
}

/**
 * Returns the label for a role. An isolated leader gets a question mark, because it may have been deposed.
 */
export function roleWord({ role }: ShownMember, off: boolean): string {
  if (role === "leader" && off) return "leader?";
  return role === "pre-candidate" ? "candidate" : role;
}

/** Returns the remaining fraction of the election timeout; 1 for leaders. */
function left(m: ShownMember, now: number): number {
  if (m.role === "leader") return 1;
  if (m.timerUntil <= m.timerFrom) return 0;
  return Math.min(1, Math.max(0, (m.timerUntil - now) / (m.timerUntil - m.timerFrom)));
}

function hexagon(radius: number): string {
  return Array.from({ length: 6 }, (_, i) => {
    const angle = (i * Math.PI) / 3;
    return `${px(Math.cos(angle) * radius)},${px(Math.sin(angle) * radius)}`;
  }).join(" ");
}
