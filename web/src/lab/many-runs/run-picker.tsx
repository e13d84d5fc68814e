import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type { Measure } from "../../engine/measures";
import type { Value } from "../../engine/plot";
import type { Player } from "../../shared/player";
import { DotPlot } from "../../shared/plot/dot-plot";
import { type Dot, isFailed, type Layout, layOut, type PlotData } from "../../shared/plot/layout";
import { useSize } from "../../shared/size";
import { experiment, replay, selection } from "./state";

/** How far from a dot the pointer may be, in pixels. */
const maxDistance = 32;

/** The distance between a dot and its card, in pixels. */
const cardDistance = 44;

const hint = <tspan class="p-accent p-strong">Click one to replay it.</tspan>;

/** The plot, in which the pointer and the keyboard select a run and replay it. */
export function RunPicker({ data, player }: { data: PlotData; player: Player }) {
  const box = useRef<HTMLDivElement>(null);
  const size = useSize(box, { width: 1140, height: 460 });
  const layout = useMemo(() => layOut(data, size), [data, size]);
  const drawing = useMemo(() => <DotPlot layout={layout} hint={hint} />, [layout]);
  const selected = layout.rows[selection.value?.variant ?? -1]?.dots.find(
    (dot) => dot.seed === selection.value?.seed,
  );

  // After Back, the keyboard continues at the run that was replayed.
  useLayoutEffect(() => {
    if (selection.value && document.activeElement === document.body) box.current?.focus();
  }, []);

  const open = (dot: Dot) => {
    const result = `${dot.value.text}${formatSuffix(dot.value, data.measure)}`;
    const variant = data.rows.length > 1 ? ` of “${data.rows[dot.variant]?.name}”` : "";
    void replay(player, dot, `Seed ${dot.seed}${variant}: ${result}`);
  };
  const onPointer = (event: PointerEvent) => {
    const dot = dotAt(event, layout);
    if (!dot) return;
    selection.value = dot;
    // A finger is too wide to aim at one dot, so a tap only selects.
    if (event.type === "pointerup" && event.pointerType === "mouse" && event.button === 0) open(dot);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.target !== box.current || event.altKey || event.metaKey) return;
    if (event.key === "Enter" && selected) open(selected);
    if (event.key === "Escape") selection.value = null;

    const dot = dotAfterKey(event.key, selected, layout);
    if (!dot) return;
    event.preventDefault();
    selection.value = dot;
  };

  return (
    <div
      class={layout.isCompact ? "plot-box compact" : "plot-box"}
      style={{ minHeight: `${80 + 54 * data.rows.length}px` }}
      ref={box}
      role="application"
      aria-label={`${data.measure.title} of each run. Use the left and right arrows to select a run, up and down to switch variants, and Enter to replay it.`}
      // biome-ignore lint/a11y/noNoninteractiveTabindex: it handles keys.
      tabIndex={0}
      onKeyDown={onKeyDown}
    >
      <svg class="plot" {...size} aria-hidden="true" onPointerMove={onPointer} onPointerUp={onPointer}>
        {drawing}
        {selected && <Ring dot={selected} layout={layout} />}
      </svg>
      <div aria-live="polite" aria-atomic="true">
        {selected && <Card dot={selected} layout={layout} onReplay={() => open(selected)} />}
        {!selected && layout.isCompact && <p class="run-card unselected">Select a dot to replay its run.</p>}
      </div>
    </div>
  );
}

/** Returns 1 if the card is below the dot, and -1 if it is above. */
const cardSide = (dot: Dot, layout: Layout) => (dot.y < layout.height * 0.55 ? 1 : -1);

function Ring({ dot, layout }: { dot: Dot; layout: Layout }) {
  return (
    <g class="p-selected" transform={`translate(${dot.x} ${dot.y}) scale(1 ${cardSide(dot, layout)})`}>
      <circle r={8} />
      <circle r={2.5} class="p-accent" />
      {!layout.isCompact && <path d={`M0 8V${cardDistance}`} />}
    </g>
  );
}

function Card({ dot, layout, onReplay }: { dot: Dot; layout: Layout; onReplay: () => void }) {
  const { value, variant, seed } = dot;
  const side = cardSide(dot, layout);
  const place = {
    left: `${dot.x}px`,
    top: `${dot.y + side * cardDistance}px`,
    // It shifts with the dot's position, so it never leaves the plot.
    translate: `${(-100 * dot.x) / layout.width}% ${side > 0 ? 0 : -100}%`,
  };
  const terms = experiment.value?.rows("terms")[variant]?.values[seed - 1];
  const showsTerms = terms?.kind === "exact" && layout.measure.name !== "terms";
  return (
    <p class="run-card" style={layout.isCompact ? {} : place}>
      <span>
        <span class="visually-hidden">{layout.rows[variant]?.name}: </span>
        <b>{value.text}</b>
        {!(layout.isCompact && showsTerms) && formatSuffix(value, layout.measure)}
        {showsTerms && `, ${terms.text} ${formatTermsUnit(terms)}`}
      </span>
      <button type="button" class="link-button" onClick={onReplay}>
        Replay seed {seed} →
      </button>
    </p>
  );
}

const formatTermsUnit = (terms: Value) => (terms.position === 1 ? "new term" : "new terms");

function formatSuffix(value: Value, { name, suffix }: Measure): string {
  if (isFailed(value)) return "";
  return ` ${name === "terms" ? formatTermsUnit(value) : suffix}`;
}

/** Returns the dot that is nearest to the pointer, unless it is too far. */
function dotAt(event: PointerEvent, layout: Layout): Dot | undefined {
  const box = (event.currentTarget as Element).getBoundingClientRect();
  const zoom = box.width / layout.width;
  const [x, y] = [(event.clientX - box.x) / zoom, (event.clientY - box.y) / zoom];
  const distance = (dot: Dot) => Math.hypot(dot.x - x, dot.y - y);
  const near = layout.rows.flatMap((row) => row.dots.filter((dot) => distance(dot) < maxDistance));
  return near.sort((a, b) => distance(a) - distance(b))[0];
}

/** Returns the dot to which a key moves the selection. The dots of a row are ordered from best to worst. */
function dotAfterKey(key: string, from: Dot | undefined, layout: Layout): Dot | undefined {
  const { seeds } = layout;
  const rowStep = { ArrowUp: -1, ArrowDown: 1 }[key] ?? 0;
  const rankStep =
    { ArrowLeft: -1, ArrowRight: 1, PageDown: -seeds / 10, PageUp: seeds / 10, Home: -seeds, End: seeds }[
      key
    ] ?? 0;
  if (rowStep === 0 && rankStep === 0) return undefined;

  const rows = layout.rows.map((row) => row.dots).filter((dots) => dots.length > 0);
  const row = rows.findIndex((dots) => dots[0]?.variant === from?.variant);
  const rank = (from && rows[row]?.indexOf(from)) ?? -1;
  const nearest = <T,>(list: T[], i: number) => list[Math.max(0, Math.min(list.length - 1, i))];
  return nearest(nearest(rows, row + rowStep) ?? [], rank + rankStep);
}
