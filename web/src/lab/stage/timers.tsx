import type { Frame, Role } from "../../engine/types";
import { memberPosition, px, type Ring } from "../../shared/geometry";
import { type LatestFrame, useAnimatedText } from "../ui/frame-hooks";

/**
 * The members whose Raft timers are drawn, the simulation state that animates them, and the diagram's
 * layout.
 */
interface TimersProps {
  members: Frame["members"];
  latest: LatestFrame;
  ring: Ring;
}

/** The roles in which a member runs an election or heartbeat timer. */
const rolesWithTimer: readonly Role[] = ["follower", "pre-candidate", "candidate", "leader"];

/** Draws a countdown arc around each member for the time left on its election or heartbeat timer. */
export function Timers({ members, latest, ring }: TimersProps) {
  return (
    <g class="timers">
      {members.map((m) => {
        const at = memberPosition(ring, m.id);
        return (
          <circle
            key={m.id}
            class={`timer-track ${m.kind}`}
            cx={px(at.x)}
            cy={px(at.y)}
            r={px(timerRadius(ring))}
          />
        );
      })}
      {rolesWithTimer.map((role) => (
        <RoleTimers key={role} role={role} latest={latest} ring={ring} />
      ))}
    </g>
  );
}

/**
 * Draws the election or heartbeat countdown arcs of all members in `role`. The arcs share one SVG path,
 * because updating many paths in every animation frame is slower.
 */
function RoleTimers({ role, latest, ring }: Omit<TimersProps, "members"> & { role: Role }) {
  const pathData = useAnimatedText(() => {
    const { members, time } = latest.value;
    const withRole = members.filter((m) => m.role === role && ring.ids.includes(m.id));
    return withRole.map((m) => arc(ring, m.id, timerFraction(m, time))).join("");
  }, [role, latest, ring]);
  return <path class={`timer ${role}`} d={pathData} />;
}

/** Returns the radius, in pixels, of the countdown arc around each member. */
function timerRadius(ring: Ring): number {
  return ring.radius - 2;
}

/**
 * Returns the fraction (0 to 1) of a member's election or heartbeat timeout that remains at the simulated
 * `time`, or 0 if no timer is running.
 */
function timerFraction({ timerFrom, timerUntil }: Frame["members"][number], time: number): number {
  const timeout = timerUntil - timerFrom;
  return timeout <= 0 ? 0 : Math.min(1, Math.max(0, (timerUntil - time) / timeout));
}

/**
 * Returns SVG path data for a timer's countdown arc around member `memberId`. The arc covers `fraction` (0
 * to 1) of a circle, clockwise from the top.
 */
function arc(ring: Ring, memberId: number, fraction: number): string {
  if (fraction === 0) return "";
  const { x, y } = memberPosition(ring, memberId);
  const radius = timerRadius(ring);
  // Stop just short of a full circle, because SVG does not draw an arc whose endpoints coincide.
  const angle = 2 * Math.PI * Math.min(fraction, 0.9999);
  const to = `${px(x + radius * Math.sin(angle))} ${px(y - radius * Math.cos(angle))}`;
  return `M${px(x)} ${px(y - radius)}A${px(radius)} ${px(radius)} 0 ${fraction > 0.5 ? 1 : 0} 1 ${to}`;
}
