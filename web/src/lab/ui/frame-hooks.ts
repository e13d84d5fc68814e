import { computed, type ReadonlySignal, useComputed } from "@preact/signals";
import { useMemo } from "preact/hooks";
import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";

/** A signal with the newest simulation state. A component that reads it re-renders on every update. */
export interface LatestFrame {
  readonly value: Frame;
}

/** Returns the newest simulation state, and re-renders the component on every update, without throttling. */
export function useFrame(player: Player): Frame {
  return latestFrame(player).value;
}

/**
 * Returns the signal with the newest simulation state of `player`, typed as non-null. A run must be open.
 */
export function latestFrame(player: Player): LatestFrame {
  return player.frame as LatestFrame;
}

/**
 * Returns a signal with the result of `compute`. Used as text or an attribute, it updates the DOM without
 * re-rendering the component.
 */
export function useAnimatedText(compute: () => string, deps: readonly unknown[]): ReadonlySignal<string> {
  return useMemo(() => computed(compute), deps);
}

/**
 * Returns a value selected from the newest simulation state. The component re-renders only when that value
 * changes.
 */
export function useFrameSelector<T extends string | number | boolean | null>(
  player: Player,
  compute: (frame: Frame) => T,
): T {
  return useComputed(() => compute(player.frame.value as Frame)).value;
}

/** The minimum number of animation frames between updates of a text panel, so that it stays readable. */
const textInterval = 24;

/** The minimum number of animation frames between updates of a diagram during playback. */
const diagramInterval = 12;

/**
 * Returns the simulation state, throttled during playback so that text stays readable. During playback, the
 * component re-renders only if one of `fields` changed. Components with the same `fields` render together.
 */
export function useTextFrame(player: Player, ...fields: (keyof Frame)[]): Frame {
  return useThrottledFrame(player, textInterval, fields);
}

/**
 * Returns the simulation state for a diagram. During playback, the component re-renders at most every
 * diagramInterval animation frames, and only if one of `fields` changed.
 */
export function useDiagramFrame(player: Player, ...fields: (keyof Frame)[]): Frame {
  return useThrottledFrame(player, diagramInterval, fields);
}

/**
 * Returns the simulation state. During playback, the component re-renders at most every `interval` animation
 * frames, and only if one of `fields` changed.
 */
function useThrottledFrame(player: Player, interval: number, fields: (keyof Frame)[]): Frame {
  const newest = player.frame.peek() as Frame;
  // Reading .value subscribes this component to throttled updates. The value itself is discarded, because
  // it may lag behind the newest simulation state.
  void player.scheduler.subscribe(newest, interval, fields).value;
  return newest;
}
