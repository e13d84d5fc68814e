import { heading, linkPath, memberPosition, px, type Ring } from "../../shared/geometry";
import type { Player } from "../../shared/playback/player";
import { useTextFrame } from "../ui/frame-hooks";
import { Scissors, ScissorsShape } from "../ui/icons";
import {
  type BlockedPair,
  blockedPairs,
  type Curve,
  partitionBoundary,
  partitionLabel,
  partitionSides,
} from "./partition-geometry";

/**
 * Draws a curve around each side of a network partition except the largest. `sides` holds the member IDs of
 * each side, largest last.
 */
export function PartitionBoundaries({ ring, sides }: { ring: Ring; sides: number[][] }) {
  const curves = sides.slice(0, -1).map((group) => partitionBoundary(ring, group));
  return (
    <g class="partition">
      {curves.map((curve) => curve && <Boundary key={curvePath(curve)} curve={curve} />)}
    </g>
  );
}

/** Draws a partition boundary along `curve`, with a scissors icon at its start. */
function Boundary({ curve }: { curve: Curve }) {
  return (
    <>
      <path class="partition-boundary" d={curvePath(curve)} />
      <ScissorsMark
        x={curve.from.x}
        y={curve.from.y}
        degrees={heading({ from: curve.from, to: curve.control })}
      />
    </>
  );
}

/** Returns the SVG path data of a curve. */
function curvePath({ from, control, to }: Curve): string {
  return `M${px(from.x)} ${px(from.y)}Q${px(control.x)} ${px(control.y)} ${px(to.x)} ${px(to.y)}`;
}

/** A blocked link: a dashed line with scissors. If only one direction is blocked, an arrow shows which. */
export function BlockedLinkLine({
  ring,
  link,
  showScissors,
}: {
  ring: Ring;
  link: BlockedPair;
  showScissors: boolean;
}) {
  const [a, b] = [memberPosition(ring, link.a), memberPosition(ring, link.b)];
  const path = { from: a, to: b };
  const middle = { x: (a.x + b.x) / 2, y: (a.y + b.y) / 2 };
  return (
    <g class="partition">
      <path class="blocked-link" d={`M${px(a.x)} ${px(a.y)}L${px(b.x)} ${px(b.y)}`} />
      {showScissors && <ScissorsMark x={middle.x} y={middle.y} degrees={heading(path) + 90} />}
      {link.direction !== "both" && <OneWayArrow ring={ring} link={link} />}
    </g>
  );
}

/** Draws an arrowhead that shows the blocked direction of a one-way partition. */
function OneWayArrow({ ring, link }: { ring: Ring; link: BlockedPair }) {
  const path = link.direction === "ab" ? linkPath(ring, link.a, link.b) : linkPath(ring, link.b, link.a);
  const at = { x: (path.from.x * 2 + path.to.x) / 3, y: (path.from.y * 2 + path.to.y) / 3 };
  return (
    <path
      class="one-way"
      d="M-6-6 4 0-6 6M7-7V7"
      transform={`translate(${px(at.x)} ${px(at.y)}) rotate(${Math.round(heading(path))})`}
    />
  );
}

/** Draws the scissors icon of a partition, centered at (`x`, `y`) and rotated by `degrees`. */
function ScissorsMark({ x, y, degrees }: { x: number; y: number; degrees: number }) {
  return (
    <g transform={`translate(${px(x)} ${px(y)})`}>
      <circle class="scissors-background" r="12" />
      <g transform={`rotate(${Math.round(degrees)}) translate(-8 -8)`}>
        <ScissorsShape />
      </g>
    </g>
  );
}

/** A description of the current partition, with a button that heals it. */
export function PartitionBar({ player }: { player: Player }) {
  const frame = useTextFrame(player, "blockedLinks");
  const links = blockedPairs(frame.blockedLinks);
  if (links.length === 0) return null;
  const names = new Map(frame.members.map((m) => [m.id, m.name]));
  const sides = partitionSides([...names.keys()], links);
  const label = partitionLabel(sides, links, (id) => names.get(id) ?? String(id));
  return (
    <div class="partition-bar" title={`partition: ${label}`}>
      <Scissors />
      <span>{label}</span>
      <button type="button" onClick={() => void player.act("heal")}>
        Heal
      </button>
    </div>
  );
}
