import type { LinkState } from "../../engine/types";
import { memberPosition, pointAlong, px, type Ring } from "../../shared/geometry";
import { memoized } from "../ui/memoized";
import type { OpenMenu } from "./context-menu";
import type { Drag } from "./drag";

/**
 * Draws the network link between each pair of members, with a wide invisible click target. Keyboard users
 * reach links through the members' menus.
 */
export const Links = memoized(({ ring: r, onOpen }: { ring: Ring; onOpen: OpenMenu }) => {
  const pairs = r.ids.flatMap((a, i) => r.ids.slice(i + 1).map((b): [number, number] => [a, b]));
  return (
    <g class="links">
      {pairs.map(([a, b]) => {
        const [p, q] = [memberPosition(r, a), memberPosition(r, b)];
        const d = `M${px(p.x)} ${px(p.y)}L${px(q.x)} ${px(q.y)}`;
        return (
          // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users reach a network link through a member's context menu.
          <g
            key={`${a}-${b}`}
            class="link"
            data-link={`${a}-${b}`}
            onClick={(event) => onOpen({ kind: "link", between: [a, b] }, event)}
          >
            <title>{`S${a} – S${b}`}</title>
            <path class="link-line" d={d} />
            <path class="link-handle" d={d} />
          </g>
        );
      })}
    </g>
  );
});

/** Highlights and labels the network links with non-default settings, such as added latency or loss. */
export function LinkStates({ links, ring: r }: { links: LinkState[]; ring: Ring }) {
  const pairs = new Map<string, { link: LinkState; both: boolean }>();
  for (const link of links.filter((l) => r.ids.includes(l.from) && r.ids.includes(l.to))) {
    const key = `${Math.min(link.from, link.to)} ${Math.max(link.from, link.to)} ${link.text}`;
    pairs.set(key, { link, both: pairs.has(key) });
  }
  return (
    <g class="link-states">
      {[...pairs].map(([key, { link, both }]) => (
        <DegradedLink key={key} link={link} both={both} ring={r} />
      ))}
    </g>
  );
}

/** Draws a slow, lossy or flapping link with its label. `both` is set if both directions are affected. */
function DegradedLink({ link, both, ring: r }: { link: LinkState; both: boolean; ring: Ring }) {
  const [p, q] = [memberPosition(r, link.from), memberPosition(r, link.to)];
  // Place the label a third of the way along the network link, because many links cross near their
  // midpoints.
  const at = pointAlong({ from: p, to: q }, both ? 0.34 : 0.3);
  const text = both ? link.text : `→ ${link.text}`;
  const width = 12 + text.length * 6.7;
  return (
    <g class="link-state">
      <path class="degraded-link" d={`M${px(p.x)} ${px(p.y)}L${px(q.x)} ${px(q.y)}`} />
      <g class="badge" transform={`translate(${px(at.x)} ${px(at.y)})`}>
        <rect x={px(-width / 2)} y="-8" width={px(width)} height="17" rx="8" />
        <text y="4.5">{text}</text>
      </g>
    </g>
  );
}

/** The line that follows the pointer during a drag from a member. */
export function DragLine({ ring: r, drag }: { ring: Ring; drag: Drag }) {
  const from = memberPosition(r, drag.from);
  const to = drag.hovered === 0 ? drag.to : memberPosition(r, drag.hovered);
  return (
    <g class="drag">
      <path class="drag-line" d={`M${px(from.x)} ${px(from.y)}L${px(to.x)} ${px(to.y)}`} />
      {drag.hovered !== 0 && <circle class="drag-end" cx={px(to.x)} cy={px(to.y)} r={px(r.radius + 7)} />}
    </g>
  );
}
