import type { SVGAttributes } from "preact";
import { heading, type Point, px } from "../geometry";
import {
  type Curve,
  circleAt,
  leftOf,
  partOf,
  pathOf,
  pointOn,
  type Router,
  type Shape,
  shifted,
} from "./routes";
import { measure, textWidth } from "./svg-signs";

/** A message, as every cluster figure draws it. */
export interface Arrow {
  key: string | number;
  /** The names of two shapes of the figure's Router. */
  from: string;
  to: string;
  /** The CSS classes that give the colour. */
  tone: string;
  /** The lines of its label, followed by shorter alternatives. Without any, the arrow is faint. */
  labels: string[][];
  /** The part of the way that the message has travelled. It is undefined once it is at rest. */
  progress?: number | undefined;
  /** The part of the way after which it is lost. */
  lostAt?: number | undefined;
  dotted?: boolean;
  attributes?: SVGAttributes<SVGGElement>;
}

/** Returns the size of a Pill. */
export const sizeOf = (lines: string[], size: number) => ({
  // The padding makes up for a few wide characters in a user's value, but not for many.
  width: Math.max(...lines.flatMap((line) => [textWidth(line, size) + size * 1.1, measure(line, size)])),
  height: size * (0.5 + 1.25 * lines.length),
});

/** The label of a message, centered on the origin. */
export function Pill({ lines, size }: { lines: string[]; size: number }) {
  const { width, height } = sizeOf(lines, size);
  return (
    <g class="f-card">
      <rect
        x={px(-width / 2)}
        y={px(-height / 2)}
        width={px(width)}
        height={px(height)}
        rx={px(size * 0.8)}
      />
      {lines.map((line, i) => (
        <text
          key={i}
          y={px(size * (1.23 + 1.25 * i) - height / 2)}
          font-size={px(size)}
          font-weight={i === 0 ? 650 : 500}
        >
          {i > 0 ? ` ${line}` : line}
        </text>
      ))}
    </g>
  );
}

interface ArrowsProps {
  router: Router;
  /** Earlier ones get the better places for their labels. */
  arrows: readonly Arrow[];
  /** The font size in pixels. */
  size: number;
  /** What labels must not cover, besides the router's shapes. */
  reserved?: readonly Shape[];
}

/** Messages with an arrow from sender to receiver. A label gives way: it moves aside, gets shorter, or vanishes. */
export function Arrows({ router, arrows, size, reserved = [] }: ArrowsProps) {
  const routed = arrows.flatMap((arrow) => {
    const curve = router.route(arrow.from, arrow.to);
    return curve ? [{ arrow, curve: partOf(curve, 0, arrow.lostAt ?? 1) }] : [];
  });
  // The messages on one link share the line of the first.
  const lines = new Map(routed.toReversed().map((r) => [`${r.arrow.from} ${r.arrow.to}`, r]));
  const tips = [...lines.values()].map(({ curve }) => circleAt(curve[2], 6));

  /** Returns the label of each arrow, if there is room for it. */
  const placeLabels = (textsOf: (arrow: Arrow) => string[][]) => {
    const taken = [...reserved, ...tips];
    return routed.map(({ arrow, curve }) => {
      const lane = lines.has(`${arrow.to} ${arrow.from}`) ? router.lane : undefined;
      const label = textsOf(arrow)
        .flatMap((text) =>
          placesFor(curve, sizeOf(text, size), partTravelled(arrow), lane).map((box) => ({ ...box, text })),
        )
        .find((box) => router.isFree(box, taken));
      if (label) taken.push(label);
      return label;
    });
  };

  // One long label must not take the room of others that are waiting to be tapped.
  let labels = placeLabels((arrow) => arrow.labels);
  const isCrowdedOut = ({ arrow }: { arrow: Arrow }, i: number) =>
    isTappable(arrow) && arrow.labels.length > 0 && !labels[i];
  if (routed.some(isCrowdedOut)) labels = placeLabels((arrow) => arrow.labels.slice(-1));

  /** Returns a point for the dot of a waiting message without a label, if possible one that nothing covers. */
  const covered: Shape[] = labels.filter((label) => label !== undefined);
  const placeDot = (curve: Curve) => {
    const places = placesAlong.map((t) => circleAt(pointOn(curve, t), size * 0.35));
    const place = places.find((dot) => router.isFree(dot, covered)) ?? (places[0] as Shape);
    covered.push(place);
    return place;
  };

  return (
    <g>
      {[...lines].map(([link, { arrow, curve }]) => (
        <ArrowLine key={link} arrow={arrow} curve={curve} scale={size / 15} />
      ))}
      {routed.map(({ arrow, curve }, i) => {
        const label = labels[i];
        const along = partTravelled(arrow);
        const at =
          label ?? (along === undefined ? isTappable(arrow) && placeDot(curve) : pointOn(curve, along));
        return (
          at && (
            <g
              key={arrow.key}
              class={`f-message ${arrow.tone}`}
              transform={translate(at)}
              {...arrow.attributes}
            >
              {arrow.attributes && <circle class="f-hit" r="12" />}
              {label ? <Pill lines={label.text} size={size} /> : <circle class="f-dot" r={px(size * 0.35)} />}
            </g>
          )
        );
      })}
    </g>
  );
}

/** Returns the part of its line that a message has travelled, or undefined if it is at rest. */
function partTravelled({ progress, lostAt = 1 }: Arrow): number | undefined {
  return progress === undefined ? undefined : Math.min(1, progress / lostAt);
}

/** Reports whether a message hangs on its way, and can be tapped. */
const isTappable = (arrow: Arrow) => Boolean(arrow.dotted && arrow.attributes);

/** The parts of the way at which a message at rest can be drawn, best first. */
const placesAlong = [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8];

export const translate = ({ x, y }: Point) => `translate(${px(x)} ${px(y)})`;

/** Returns the places for a label, best first. `lane` is set if the opposite direction has an arrow to keep clear of. */
function placesFor(
  curve: Curve,
  size: Omit<Shape, "x" | "y">,
  along: number | undefined,
  lane: number | undefined,
): Shape[] {
  const left = leftOf(curve[0], curve[2]);
  const reach = (Math.abs(left.x) * size.width + Math.abs(left.y) * size.height) / 2;
  const offsets = lane === undefined ? [0, reach + 8, -reach - 8] : [Math.max(0, reach - lane), reach + 8];
  const stops = along === undefined ? placesAlong : [along];
  return offsets
    .slice(0, along === undefined ? undefined : 1)
    .flatMap((offset) => stops.map((t) => ({ ...shifted(pointOn(curve, t), left, offset), ...size })));
}

/** A line that ends in an arrowhead, or in a cross if its message is lost. */
export function ArrowLine({
  arrow,
  curve,
  scale,
}: {
  arrow: Pick<Arrow, "tone" | "labels" | "dotted" | "lostAt">;
  curve: Curve;
  scale: number;
}) {
  const tip = `${translate(curve[2])} rotate(${px(heading({ from: curve[1], to: curve[2] }))}) scale(${px(scale)})`;
  return (
    <g
      class={`f-arrow ${arrow.tone}${arrow.labels.length === 0 ? " faint" : ""}${arrow.dotted ? " dotted" : ""}`}
    >
      <path class="f-line" d={pathOf(curve)} />
      {arrow.lostAt ? (
        <path class="f-strike" d="M-11-6 1 6M1-6-11 6" transform={tip} />
      ) : (
        <path class="f-head" d="M3 0-10-5.5v11z" transform={tip} />
      )}
    </g>
  );
}
