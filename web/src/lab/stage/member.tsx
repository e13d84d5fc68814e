import type { Member } from "../../engine/types";
import { isStripAbove, memberPosition, px, type Ring } from "../../shared/geometry";
import { highlightedViolation } from "../state/highlighted-violation";
import { CrownShape } from "../ui/icons";
import { Memo } from "../ui/memo";
import { memberBadges } from "./badges";
import { describeMember, roleLabel } from "./member-status";
import { clientMargin } from "./ring-layout";

/** The member to draw, the diagram's layout, and whether the member's context menu is open. */
interface MemberProps {
  member: Member;
  ring: Ring;
  open: boolean;
  onOpen: () => void;
}

/** Draws a member with its name, role and term. A click opens its context menu. */
export function MemberNode({ member, ring, open, onOpen }: MemberProps) {
  const at = memberPosition(ring, member.id);
  // Memoize the drawing on these rarely changing fields. The `member` object changes with every log entry.
  const { name, term, role, kind, isolated, paused, fatalError } = member;
  return (
    // biome-ignore lint/a11y/useSemanticElements: SVG has no button element.
    <g
      class={memberClasses(member)}
      id={`member-${member.id}`}
      data-member={member.id}
      role="button"
      tabindex={0}
      aria-haspopup="menu"
      aria-expanded={open}
      aria-label={describeMember(member)}
      transform={`translate(${px(at.x)} ${px(at.y)})`}
      onClick={onOpen}
      onKeyDown={(event) => {
        if (event.key !== "Enter" && event.key !== " ") return;
        event.preventDefault();
        onOpen();
      }}
    >
      <circle class="hit-area" r={px(ring.radius)} />
      <circle class="focus-ring" r={px(ring.radius + 7)} />
      {highlightedViolation.value?.members.includes(member.id) && (
        <circle class="highlight-ring" r={px(ring.radius + 6)} />
      )}
      <Memo deps={[name, term, role, kind, isolated, paused, fatalError, ring.radius]}>
        {() => <MemberContent member={member} radius={ring.radius} />}
      </Memo>
      {ring.radius < minRadiusForRole && <title>{describeMember(member)}</title>}
    </g>
  );
}

/** The role, name and term of a member, and whether it is paused. */
function MemberContent({ member, radius }: { member: Member; radius: number }) {
  return (
    <>
      <MemberShape member={member} radius={radius - 7} />
      {member.role === "leader" && (
        <g transform={`translate(0 ${px(-radius + 2)}) scale(${px(Math.min(1, radius / 42))})`}>
          <CrownShape />
        </g>
      )}
      <MemberLabel member={member} radius={radius} />
      {member.paused && <PausedMark radius={radius} />}
    </>
  );
}

/** Returns the CSS classes for the role, voting status and faults of `m`. */
function memberClasses(m: Member): string {
  const flags: [boolean, string][] = [
    [m.isolated, "isolated"],
    [m.paused, "paused"],
    [m.fatalError !== undefined, "dead-member"],
  ];
  return ["member", m.role, m.kind, ...flags.filter(([on]) => on).map(([, word]) => word)].join(" ");
}

/** The member state that selects a shape, and the shape's radius in pixels. */
interface ShapeProps {
  member: Pick<Member, "role" | "kind" | "fatalError">;
  radius: number;
}

/**
 * Draws the outline of `member`: a hexagon for a candidate, a square for a learner, and otherwise a circle.
 * A member that hit a fatal error is crossed out.
 */
export function MemberShape({ member, radius }: ShapeProps) {
  const cross = px(radius * 0.7);
  return (
    <>
      <RoleShape member={member} radius={radius} />
      {member.fatalError !== undefined && (
        <path
          class="dead-cross"
          d={`M-${cross}-${cross} ${cross} ${cross}M${cross}-${cross}-${cross} ${cross}`}
        />
      )}
    </>
  );
}

/** Draws a hexagon for a candidate, a square for a learner, and a circle for any other member. */
function RoleShape({ member: { role, kind }, radius }: ShapeProps) {
  if (role === "candidate" || role === "pre-candidate") {
    const corners = Array.from({ length: 6 }, (_, i) => (i * Math.PI) / 3);
    const points = corners.map((a) => `${px(Math.cos(a) * radius)},${px(Math.sin(a) * radius)}`);
    return <polygon class="body" points={points.join(" ")} />;
  }
  if (kind !== "learner") return <circle class="body" r={px(radius)} />;
  const half = radius * 0.86;
  return (
    <rect
      class="body"
      x={px(-half)}
      y={px(-half)}
      width={px(2 * half)}
      height={px(2 * half)}
      rx={px(radius / 4)}
    />
  );
}

/** The smallest member radius, in pixels, at which the label includes the role. */
const minRadiusForRole = 34;

/** The smallest member radius, in pixels, at which the label includes the term. */
const minRadiusForTerm = 24;

/** The member radius, in pixels, above which the label grows with the member. */
const textScaleRadius = 46;

/** The text inside a member's shape: its name and, if `radius` leaves room, its role and term. */
function MemberLabel({ member, radius }: { member: Member; radius: number }) {
  if (radius < minRadiusForRole) return <CompactLabel member={member} radius={radius} />;
  const roomy = radius >= 40;
  const [name, word, term] = roomy ? [-9, 6, 20] : [-9, 4, 16];
  return (
    <g
      class={roomy ? "member-label" : "member-label small"}
      transform={radius > textScaleRadius ? `scale(${px(radius / textScaleRadius)})` : undefined}
    >
      <text class="name" y={name}>
        {member.name}{" "}
      </text>
      <text class="role" y={word}>
        {roleLabel(member)}{" "}
      </text>
      <text class="term" y={term}>
        {`term ${member.term}`}
      </text>
    </g>
  );
}

/** The text inside a small member: its name and, if it fits, its term. */
function CompactLabel({ member, radius }: { member: Member; radius: number }) {
  const term = radius >= minRadiusForTerm;
  return (
    <g class="member-label compact">
      <text class="name" y={term ? -1 : 4}>
        {member.name}{" "}
      </text>
      {term && (
        <text class="term" y="11">
          {`t ${member.term}`}
        </text>
      )}
    </g>
  );
}

/** The sign for a paused member: two bars at its lower right. */
function PausedMark({ radius }: { radius: number }) {
  const at = px(radius * 0.72);
  return (
    <g class="paused-mark" transform={`translate(${at} ${at})`}>
      <circle r="10" />
      <path d="M-4-5h3V5h-3zM1-5h3V5H1z" />
    </g>
  );
}

/** Draws labels next to `member` for its abnormal conditions, such as "paused" or "disk full". */
export function Badges({ member, ring }: { member: Member; ring: Ring }) {
  const at = memberPosition(ring, member.id);
  const down = isStripAbove(ring, member.id);
  // Keep a member's status labels out of the diagram's side margins, where clients are drawn.
  const side = clientMargin(ring.width) - 4;
  // Status labels above a leader start further out, to leave room for its crown icon.
  const first = ring.radius + (member.role === "leader" && !down ? 22 : 12);
  return (
    <g class="badges">
      {memberBadges(member).map(({ text, tone }, i) => {
        const width = 12 + text.length * 6.7;
        const x = Math.max(side + width / 2, Math.min(at.x, ring.width - side - width / 2));
        const y = at.y + (down ? 1 : -1) * (first + i * 19);
        return (
          <g key={text} class={`badge ${tone}`} transform={`translate(${px(x)} ${px(y)})`}>
            <rect x={px(-width / 2)} y="-8" width={px(width)} height="17" rx="8" />
            <text y="4.5">{text}</text>
          </g>
        );
      })}
    </g>
  );
}
