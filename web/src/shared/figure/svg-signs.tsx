import type { Tone } from "../../engine/figure";
import { toneClass } from "./signs";

/** Estimates the width of a label, erring on the wide side. Measuring would need a browser. */
export const textWidth = (text: string, size: number) => text.length * size * 0.55;

/** The widths of bold characters in ems, rounded up. The first match counts. */
const characterWidths: [RegExp, number][] = [
  [/[ijlrtf.,:/'" ]/, 0.38],
  [/\p{Extended_Pictographic}/u, 1.35],
  [/[^ -\u052f]|[mwMW@%]/, 1.08],
  [/\p{Lu}/u, 0.74],
];

/** Estimates the width of a user's text. Unlike our own labels, that might consist of wide characters only. */
export function measure(text: string, size: number): number {
  const em = (c: string) => characterWidths.find(([pattern]) => pattern.test(c))?.[1] ?? 0.62;
  return [...text].reduce((sum, c) => sum + em(c) * size, 0);
}

const segmenter = new Intl.Segmenter();

/** Splits a text without separating the parts of an emoji or an accented letter. */
export const charactersOf = (text: string) => Array.from(segmenter.segment(text), ({ segment }) => segment);

/**
 * Shortens a text to a width, replacing each omitted part with an ellipsis. The characters at the positions in
 * `preferred` are kept first, in that order, and any remaining room goes to the start of the text.
 */
export function shorten(text: string, size: number, width: number, preferred: number[] = []): string {
  const fits = (shown: string) => measure(shown, size) <= width + 0.5;
  if (fits(text)) return text;

  const characters = charactersOf(text);
  const kept = new Set<number>();
  const show = (character: string, i: number) => {
    const followsKept = i === 0 || kept.has(i - 1);
    // Omitting a single character would save no room.
    if (kept.has(i) || (followsKept && kept.has(i + 1))) return character;
    return followsKept ? "…" : "";
  };
  let label = "…";
  for (const position of [...preferred, ...characters.keys()]) {
    kept.add(position);
    const longer = characters.map(show).join("");
    if (!fits(longer)) break;
    label = longer;
  }
  return label;
}

/** Returns the first of `labels` that fits into `width`. */
export const fittingLabel = (labels: string[] | undefined, size: number, width: number) =>
  labels?.find((label) => textWidth(label, size) <= width);

/** Returns the width of a revision's pill. */
export const pillWidth = (revision: number, size: number) => size * (1.25 + 0.6 * String(revision).length);

interface LabelProps {
  x: number;
  /** The vertical centre. */
  y: number;
  size: number;
  anchor?: "start" | "middle" | "end";
  class?: string;
  children: string | number | undefined;
}

/** A line of text in a figure. */
export function Label({ x, y, size, anchor = "start", class: kind, children }: LabelProps) {
  if (children === undefined) return null;
  return (
    <text x={x} y={y + size * 0.36} font-size={size} text-anchor={anchor} class={kind}>
      {children}
    </text>
  );
}

/** A revision's pill, with its left edge at `x`. */
export function Pill(props: {
  x: number;
  y: number;
  size: number;
  revision: number;
  tone?: Tone | undefined;
}) {
  const { x, y, size, revision } = props;
  const width = pillWidth(revision, size);
  return (
    <g class={`k-pill ${toneClass(props.tone)}`}>
      <rect x={x} y={y - size * 0.7} width={width} height={size * 1.4} rx={size * 0.7} />
      <Label x={x + width / 2} y={y} size={size} anchor="middle">
        {revision}
      </Label>
    </g>
  );
}

/** The sign of a deletion, with its left edge at `x`. */
export function Cross({ x, y, size }: { x: number; y: number; size: number }) {
  return <path class="k-cross" d={`M${x} ${y - size / 2}l${size} ${size}m0 ${-size}l${-size} ${size}`} />;
}
