import type { LinkState } from "../../engine/types";
import { Note, Scissors } from "../../shared/figure/figure";
import { memberPosition } from "../../shared/figure/layout";
import { heading, type Path, pointAlong, px } from "../../shared/geometry";
import { memoized } from "../ui/memoized";
import { openMenu } from "./context-menu";
import type { Drag } from "./drag";
import type { BlockedPair } from "./partition-geometry";
import type { Ring } from "./ring-layout";

const linkBetween = (ring: Ring, a: number, b: number): Path => ({
  from: memberPosition(ring, a),
  to: memberPosition(ring, b),
});
const pathData = ({ from, to }: Path) => `M${px(from.x)} ${px(from.y)}L${px(to.x)} ${px(to.y)}`;

/** A wide, invisible click target on each link. */
export const LinkHandles = memoized(({ ring }: { ring: Ring }) => {
  const pairs = ring.ids.flatMap((a, i) => ring.ids.slice(i + 1).map((b): [number, number] => [a, b]));
  return pairs.map((between) => (
    // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users reach a link through a member's menu.
    <path
      key={between.join()}
      class="link-handle"
      data-link={between.join("-")}
      d={pathData(linkBetween(ring, ...between))}
      onClick={(event) => openMenu({ kind: "link", between }, event)}
    />
  ));
});

/**
 * A blocked link. It has its own scissors unless a boundary crosses it. If only one direction is blocked, an
 * arrow shows which.
 */
export function BlockedLinkLine(props: { ring: Ring; link: BlockedPair; hasBoundary: boolean }) {
  const { a, b, direction } = props.link;
  const path = direction === "ba" ? linkBetween(props.ring, b, a) : linkBetween(props.ring, a, b);
  const arrow = pointAlong(path, 0.38);
  return (
    <g class={props.hasBoundary ? "blocked-link" : "blocked-link single"}>
      <path d={pathData(path)} />
      {!props.hasBoundary && <Scissors at={pointAlong(path, 0.5)} degrees={heading(path) + 90} scale={0.8} />}
      {direction !== "both" && (
        <path
          class="one-way"
          d="M-6-6 4 0-6 6M7-7V7"
          transform={`translate(${px(arrow.x)} ${px(arrow.y)}) rotate(${px(heading(path))})`}
        />
      )}
    </g>
  );
}

/** Highlights and labels the links with other than the default settings, such as added latency or loss. */
export function LinkStates({ links, ring }: { links: LinkState[]; ring: Ring }) {
  const pairs = new Map<string, { link: LinkState; both: boolean }>();
  for (const link of links.filter((l) => ring.ids.includes(l.from) && ring.ids.includes(l.to))) {
    const key = `${Math.min(link.from, link.to)} ${Math.max(link.from, link.to)} ${link.text}`;
    pairs.set(key, { link, both: pairs.has(key) });
  }

  return [...pairs].map(([key, { link, both }]) => {
    const path = linkBetween(ring, link.from, link.to);
    // Many links cross near their midpoints, so the label is off the center.
    return (
      <g key={key} class="link-state">
        <path d={pathData(path)} />
        <Note
          at={pointAlong(path, 0.42)}
          lines={[both ? link.text : `to S${link.to}: ${link.text}`]}
          size={13}
          kind="warn"
        />
      </g>
    );
  });
}

/** The line that follows the pointer during a drag from a member. */
export function DragLine({ ring, drag }: { ring: Ring; drag: Drag }) {
  const to = drag.hovered === 0 ? drag.to : memberPosition(ring, drag.hovered);
  return (
    <g class="drag">
      <path class="drag-line" d={pathData({ from: memberPosition(ring, drag.from), to })} />
      {drag.hovered !== 0 && <circle class="drag-end" cx={px(to.x)} cy={px(to.y)} r={ring.radius + 7} />}
    </g>
  );
}
