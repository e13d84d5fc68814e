// What can be tapped in a Scene, and the signs that say so.

import type { SVGAttributes } from "preact";
import { type Point, px } from "../geometry";
import { translate } from "./arrows";
import { circleAt, type Shape } from "./routes";

/** SVG path data in a box of 22 pixels, for the verbs of moves and a lesson's buttons. */
const icons = {
  write: "M3 11 20 3l-6 17-3.5-7zM10.5 13 20 3",
  read: "M1.5 11Q11-1 20.5 11 11 23 1.5 11M13 11a2 2 0 1 1-4 0 2 2 0 0 1 4 0",
  crash: "M12.5 2 4 13h6.5l-1 7L18 9h-6.5z",
  cut: "M7.5 7.5 20 16M7.5 14.5 20 6M8 5.5a3 3 0 1 1-6 0 3 3 0 0 1 6 0M8 16.5a3 3 0 1 1-6 0 3 3 0 0 1 6 0",
  join: "M8 2v5M14 2v5M5 7h12v3a6 6 0 0 1-12 0zM11 16v4",
  restart: "M3 4v5h5M3.5 9A8 8 0 1 1 4 15",
  ask: "M4 17 2.5 6l5 4L11 4l3.5 6 5-4L18 17z",
  play: "M6 4l12 7-12 7z",
  undo: "M8 4 3 9l5 5M3 9h11a5 5 0 0 1 0 10h-3",
  hint: "M8 16v-2a6.3 6.3 0 1 1 6 0v2zM9 20h4",
  keep: "M4 11.5 9 17l9-12",
  no: "M5 5l12 12M17 5 5 17",
  pause: "M7 4v14M15 4v14",
  step: "M4 4l10 7-10 7zM18 4v14",
  back: "M18 4 8 11l10 7zM4 4v14",
  skip: "M2 5l9 6-9 6zM11 5l9 6-9 6z",
  lock: "M4 10h14v10H4zM7 10V6a4 4 0 0 1 8 0v4",
  down: "M6 9l5 5 5-5",
  more: "M3.5 10.5h1v1h-1zM10.5 10.5h1v1h-1zM17.5 10.5h1v1h-1z",
  enlarge: "M13 3h6v6M19 3l-6 6M9 19H3v-6M3 19l6-6",
  dials: "M3 7h16M3 15h16M8 4v6M14 12v6",
  swap: "M3 7h15l-4-4M19 15H4l4 4",
  flask: "M7 2h8M9 2v6L3 19h16L13 8V2M6 14h10",
  star: "M11 2l2.7 5.9 6.3.7-4.7 4.4 1.3 6.3L11 16.1l-5.6 3.2L6.7 13 2 8.6l6.3-.7z",
};

export type IconName = keyof typeof icons;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class="f-icon" viewBox="0 0 22 22" aria-hidden="true">
      <path d={icons[name]} />
    </svg>
  );
}

export function IconAt({ name, at, size }: { name: IconName; at: Point; size: number }) {
  const corner = { x: at.x - size / 2, y: at.y - size / 2 };
  return <path class="f-icon" d={icons[name]} transform={`${translate(corner)} scale(${px(size / 22)})`} />;
}

/** A member, a client or a message that can be tapped. */
export interface Target {
  /** The name of a member or a client, or those of a message's sender and receiver, separated by a space. */
  name: string;
  /** What a screen reader calls it. */
  label: string;
  icon: IconName;
  /** The text of the button on a client's card. */
  action?: string | undefined;
  hasMenu: boolean;
  isOpen: boolean;
  /** Whether a hint or a tip points at it. */
  isPointed: boolean;
  onTap: () => void;
}

/** Returns the attributes that make an SVG group a button, since SVG has no button element. */
export function svgButton(onPress: () => void): SVGAttributes<SVGGElement> {
  return {
    role: "button",
    tabindex: 0,
    onClick: onPress,
    onKeyDown: (event) => {
      if (event.key !== "Enter" && event.key !== " ") return;
      event.preventDefault();
      onPress();
    },
  };
}

export const attributesOf = (target: Target) => ({
  ...svgButton(target.onTap),
  "aria-label": target.label,
  "data-target": target.name,
  ...(target.hasMenu && { "aria-haspopup": "menu" as const, "aria-expanded": target.isOpen }),
});

/** Returns the place of the badge on a member: on its outer side, where no arrow ends. */
export function badgeOf({ x, y, width }: Shape, figureWidth: number): Shape {
  const side = x < figureWidth / 2 - 1 ? -1 : 1;
  return circleAt({ x: x + side * width * 0.39, y: y - width * 0.39 }, Math.max(11, width * 0.115));
}

/** Covers the shape of a member or a card with a button. `size` is the font size. */
export function TargetButton(props: { target: Target; shape: Shape; badge: Shape; size: number }) {
  const { target, shape, badge, size } = props;
  const { x, y, width, height } = shape;
  const button = { width: width - size * 1.1, height: size * 2, y: y + height / 2 - size * 1.45 };
  return (
    <g class={`f-tap${target.isPointed ? " pointed" : ""}`} {...attributesOf(target)}>
      <path class="f-halo" d={roundedBox(shape, shape.round ? width / 2 : size * 0.85, 4)} />
      {shape.round ? (
        width >= 56 && (
          <>
            <circle class="f-badge" cx={px(badge.x)} cy={px(badge.y)} r={px(badge.width / 2)} />
            <IconAt name={target.icon} at={badge} size={badge.width * 0.56} />
          </>
        )
      ) : (
        <>
          <path class="f-button" d={roundedBox({ x, ...button }, size * 0.6, 0)} />
          <IconAt name={target.icon} at={{ x: x - button.width / 2 + size * 1.3, y: button.y }} size={size} />
          <text x={px(x + size * 0.6)} y={px(button.y + size * 0.36)} font-size={px(size)}>
            {target.action}
          </text>
        </>
      )}
    </g>
  );
}

/** Returns the outline of a box with round corners, grown by a margin. */
function roundedBox({ x, y, width, height }: Shape, radius: number, margin: number): string {
  const r = px(radius + margin);
  const [dx, dy] = [px(width - 2 * radius), px(height - 2 * radius)];
  const corner = (right: number, down: number) => `a${r} ${r} 0 0 1 ${right * +r} ${down * +r}`;
  const start = `M${px(x - width / 2 + radius)} ${px(y - height / 2 - margin)}`;
  return `${start}h${dx}${corner(1, 1)}v${dy}${corner(-1, 1)}h${-dx}${corner(-1, -1)}v${-dy}${corner(1, -1)}z`;
}

/** SVG path data for the scissors icon, 16 pixels wide. */
const scissorsPath =
  "M5.7 4a2.2 2.2 0 1 1-4.4 0a2.2 2.2 0 1 1 4.4 0zM5.7 12a2.2 2.2 0 1 1-4.4 0a2.2 2.2 0 1 1 4.4 0zM5.3 5.3 14 11.5M5.3 10.7 14 4.5";

/** The sign of a partition. */
export function Scissors({ at, degrees, scale }: { at: Point; degrees: number; scale: number }) {
  return (
    <g transform={`translate(${px(at.x)} ${px(at.y)}) rotate(${px(degrees)}) scale(${px(scale)})`}>
      <circle class="f-scissors-background" r="15" />
      <path class="f-scissors" transform="scale(1.35) translate(-8 -8)" d={scissorsPath} />
    </g>
  );
}
