// In fast playback, messages and election timers have a layer of their own, so that the browser does not lay
// out and paint the text of the whole figure in every frame.
import type { Frame } from "../../engine/types";
import { arrowOf } from "../../shared/figure/figure";
import { memberPosition, routerOf } from "../../shared/figure/layout";
import { timerFraction } from "../../shared/figure/member";
import { pathOf, pointOn } from "../../shared/figure/routes";
import { type Point, px } from "../../shared/geometry";
import type { Player } from "../../shared/playback/player";
import { useFrame } from "../ui/frame-hooks";
import type { Ring } from "./ring-layout";

/** Returns a frame without what Motion draws. */
export function withoutMotion(frame: Frame): Frame {
  return { ...frame, messages: [], members: frame.members.map((m) => ({ ...m, timerUntil: m.timerFrom })) };
}

/** The messages in flight as dots on their links, and the election timers. Each colour is a single path. */
export function Motion({ player, ring }: { player: Player; ring: Ring }) {
  const frame = useFrame(player);
  const paths = { links: "", routine: "", significant: "", lost: "", followers: "", candidates: "" };

  for (const message of frame.messages) {
    const { from, to, labels, progress = 0, lostAt = 1 } = arrowOf(message, frame);
    const curve = routerOf(ring).route(from, to);
    if (!curve) continue;

    const { x, y } = pointOn(curve, Math.min(progress, lostAt));
    paths.links += pathOf(curve);
    paths[message.lost ? "lost" : labels.length > 0 ? "significant" : "routine"] += `M${px(x)} ${px(y)}h0.1`;
  }

  for (const m of frame.members.filter((m) => ring.ids.includes(m.id) && m.role !== "leader")) {
    const timer = arc(memberPosition(ring, m.id), ring.radius - 2.5, timerFraction(m, frame.time));
    paths[m.role === "follower" ? "followers" : "candidates"] += timer;
  }

  return (
    <div class="figure motion">
      <svg viewBox={`0 0 ${ring.width} ${ring.height}`} aria-hidden="true">
        {Object.entries(paths).map(([name, data]) => (
          <path key={name} class={`motion-${name}`} d={data} />
        ))}
      </svg>
    </div>
  );
}

/** Returns the path of a part (0 to 1) of a circle, clockwise from the top. Short arcs keep their center when rounded. */
function arc({ x, y }: Point, radius: number, part: number): string {
  const points = [0, 1, 2, 3].map((third) => {
    const angle = (2 * Math.PI * part * third) / 3;
    return `${px(x + radius * Math.sin(angle))} ${px(y - radius * Math.cos(angle))}`;
  });
  return `M${points.join(`A${radius} ${radius} 0 0 1 `)}`;
}
