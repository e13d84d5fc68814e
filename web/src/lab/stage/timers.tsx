import type { Frame, Role } from "../../engine/types";
import { px, type Ring, spot } from "../../shared/geometry";
import { type Now, useMoving } from "../ui/frame-hooks";

interface TimersProps {
  members: Frame["members"];
  now: Now;
  ring: Ring;
}

const running: readonly Role[] = ["follower", "pre-candidate", "candidate", "leader"];

/** The rings around the members. They show how much is left of the election or heartbeat timer. */
export function Timers({ members, now, ring }: TimersProps) {
  return (
    <g class="timers">
      {members.map((m) => {
        const at = spot(ring, m.id);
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
      {running.map((role) => (
        <Running key={role} role={role} now={now} ring={ring} />
      ))}
    </g>
  );
}

/** The timers of all members with the same role. They change in every animation frame, and one path is faster than many. */
function Running({ role, now, ring }: Omit<TimersProps, "members"> & { role: Role }) {
  const way = useMoving(() => {
    const { members, time } = now.value;
    const those = members.filter((m) => m.role === role && ring.ids.includes(m.id));
    return those.map((m) => arc(ring, m.id, left(m, time))).join("");
  }, [role, now, ring]);
  return <path class={`timer ${role}`} d={way} />;
}

function timerRadius(ring: Ring): number {
  return ring.radius - 2;
}

/** Returns the remaining fraction of a member's timer, 0 if none is running. */
function left({ timerFrom, timerUntil }: Frame["members"][number], time: number): number {
  const whole = timerUntil - timerFrom;
  return whole <= 0 ? 0 : Math.min(1, Math.max(0, (timerUntil - time) / whole));
}

/** Returns path data for a fraction of the ring around a member, clockwise from the top. */
function arc(ring: Ring, member: number, part: number): string {
  if (part === 0) return "";
  const { x, y } = spot(ring, member);
  const radius = timerRadius(ring);
  // An arc that ends where it starts would be invisible.
  const angle = 2 * Math.PI * Math.min(part, 0.9999);
  const to = `${px(x + radius * Math.sin(angle))} ${px(y - radius * Math.cos(angle))}`;
  return `M${px(x)} ${px(y - radius)}A${px(radius)} ${px(radius)} 0 ${part > 0.5 ? 1 : 0} 1 ${to}`;
}
