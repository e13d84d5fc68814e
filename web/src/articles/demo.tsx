import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { Icon, type IconName } from "../shared/figure/targets";
import { pageUrl } from "../shared/site";
import { formatSeconds } from "../shared/time";
import { useAddressParam } from "./address";

/** A recorded moment of a run. */
export interface Slide {
  title: string;
  text: string;
  figure: ComponentChildren;
  /** The URL fragment of the run in the lab, and the simulated time of this moment in nanoseconds. */
  link: string;
  at: number;
}

interface Props {
  slides: Slide[];
  /** The index of the slide that makes the article's point. The demo opens there, and a replay stops there. */
  proof: number;
  /** Figures that the reader can switch to, which need room too. */
  otherFigures?: ComponentChildren[];
  /** What goes above the figure. */
  children?: ComponentChildren;
}

/** How long a replay shows each slide. */
const slideMs = 2500;

/** Shows one slide at a time, with buttons to move between them. */
export function Demo({ slides, proof, otherFigures = [], children }: Props) {
  const numbers = slides.map((_, i) => String(i + 1));
  const [number, setNumber] = useAddressParam("step", numbers, String(proof + 1));
  const [isReplaying, setReplaying] = useState(false);
  const current = numbers.indexOf(number);
  const slide = slides[current] as Slide;

  const show = (index: number, replays = false) => {
    setNumber(numbers[index] ?? number);
    setReplaying(replays && index < proof);
  };
  useArrowKeys((direction) => show(current + direction));
  useEffect(() => {
    const timer = isReplaying ? setTimeout(() => show(current + 1, true), slideMs) : undefined;
    return () => clearTimeout(timer);
  }, [isReplaying, current]);

  return (
    <section class="demo" aria-label="Demonstration">
      {children}
      <div class="stack">
        {[...slides.map((s) => s.figure), ...otherFigures].map((figure, i) => (
          <div key={i} class={i === current ? "shown" : undefined}>
            {figure}
          </div>
        ))}
      </div>
      <div class="demo-controls">
        <Button icon="back" isDisabled={current === 0} onClick={() => show(current - 1)}>
          Back
        </Button>
        <Button icon="step" isDisabled={current === slides.length - 1} onClick={() => show(current + 1)}>
          Step
        </Button>
        <Button
          icon={isReplaying ? "pause" : "restart"}
          onClick={() => (isReplaying ? show(current) : show(0, true))}
        >
          {isReplaying ? "Pause" : "Replay"}
        </Button>
        <a href={pageUrl("lab", `${slide.link}&at=${formatSeconds(slide.at)}`)}>Open in the lab</a>
      </div>
      <p class="demo-caption" aria-live="polite">
        <i>
          {number} of {slides.length}
        </i>{" "}
        <b>{slide.title}.</b> {slide.text}
      </p>
    </section>
  );
}

/** This avoids the `disabled` attribute, which would drop the keyboard focus on the first or last slide. */
function Button(props: { icon: IconName; isDisabled?: boolean; onClick: () => void; children: string }) {
  return (
    <button type="button" aria-disabled={props.isDisabled} onClick={props.onClick}>
      <Icon name={props.icon} />
      {props.children}
    </button>
  );
}

/** Calls `onArrow` with -1 when the left arrow key is pressed, and with 1 for the right arrow key. */
function useArrowKeys(onArrow: (direction: number) => void): void {
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      // Radio buttons use the arrow keys themselves, and browsers use them with Alt.
      if (event.target instanceof HTMLInputElement || event.altKey || event.metaKey) return;
      if (event.key === "ArrowRight") onArrow(1);
      if (event.key === "ArrowLeft") onArrow(-1);
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, [onArrow]);
}
