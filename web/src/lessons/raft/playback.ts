import { useLayoutEffect, useState } from "preact/hooks";
import type { Beat, Cluster, Turn } from "../../engine/play";
import type { SceneProps } from "../../shared/figure/scene";
import { prefersReducedMotion } from "../../shared/motion";

/** How long a beat takes with messages and without, and a whole turn at most, in milliseconds. */
const [flightMs, changeMs, maxTurnMs] = [950, 350, 9000];

export const endOf = (turn: Turn): Cluster => (turn.beats.at(-1) as Beat).cluster;

export const messagesOf = (beats: readonly Beat[]) => beats.flatMap((beat) => beat.messages ?? []);

/** Returns the picture some milliseconds into a turn that begins with `start`, or undefined if it is over by then. */
function pictureAt(start: Cluster, { beats }: Turn, elapsedMs: number): SceneProps | undefined {
  const hasTimers = start.members.some((m) => m.elapsed);
  const lengthOf = (beat: Beat) => (beat.messages || hasTimers ? flightMs : changeMs);
  let rest = elapsedMs * Math.max(1, beats.reduce((sum, beat) => sum + lengthOf(beat), 0) / maxTurnMs);

  for (const [i, beat] of beats.entries()) {
    const t = rest / lengthOf(beat);
    if (t < 1) {
      const cluster = beat.messages ? (beats[i - 1]?.cluster ?? start) : beat.cluster;
      return {
        cluster,
        messages: messagesOf(beats.slice(0, i)),
        flying: beat.messages,
        progress: t * t * (3 - 2 * t),
      };
    }
    rest -= lengthOf(beat);
  }
  return undefined;
}

/** Plays `turn` whenever it changes. Without `start`, the picture before it, only its end is shown. */
export function usePlayback(turn: Turn, start: Cluster | undefined) {
  const [clock, setClock] = useState({ turn, elapsedMs: 0 });
  const elapsedMs = clock.turn === turn ? clock.elapsedMs : 0;
  const moving = start && !prefersReducedMotion ? pictureAt(start, turn, elapsedMs) : undefined;
  const isPlaying = moving !== undefined;

  useLayoutEffect(() => {
    if (!isPlaying) return setClock({ turn, elapsedMs: Number.POSITIVE_INFINITY });
    const began = performance.now();
    let frame = requestAnimationFrame(function tick() {
      setClock({ turn, elapsedMs: performance.now() - began });
      frame = requestAnimationFrame(tick);
    });
    return () => cancelAnimationFrame(frame);
  }, [turn, isPlaying]);

  const picture = moving ?? { cluster: endOf(turn), messages: messagesOf(turn.beats) };
  return { picture, isPlaying, skip: () => setClock({ turn, elapsedMs: Number.POSITIVE_INFINITY }) };
}
