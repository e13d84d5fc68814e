import { computed, type ReadonlySignal, useComputed } from "@preact/signals";
import { useMemo } from "preact/hooks";
import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";

/** The newest frame. A component that reads its value is rendered in every animation frame. */
export interface LatestFrame {
  readonly value: Frame;
}

/** Returns the newest frame, for components that are rendered in every animation frame. */
export function useFrame(player: Player): Frame {
  return latestFrame(player).value;
}

export function latestFrame(player: Player): LatestFrame {
  return player.frame as LatestFrame;
}

/**
 * A text or attribute that changes in every animation frame. It is updated without rendering the component
 * around it.
 */
export function useAnimatedText(compute: () => string, deps: readonly unknown[]): ReadonlySignal<string> {
  return useMemo(() => computed(compute), deps);
}

/** Returns one value of the newest frame. The component is rendered again only when that value changes. */
export function useFrameSelector<T extends string | number | boolean | null>(
  player: Player,
  compute: (frame: Frame) => T,
): T {
  return useComputed(() => compute(player.frame.value as Frame)).value;
}

/**
 * The minimum time between two updates of a panel during playback, in animation frames. Text needs more time,
 * because people read it.
 */
const textInterval = 24;
const diagramInterval = 12;

/**
 * Returns the frame for a text panel. During playback, the panel re-renders when the scheduler allows it,
 * and only if one of the named fields has changed. Panels that name the same fields render together.
 */
export function useTextFrame(player: Player, ...fields: (keyof Frame)[]): Frame {
  return useScheduled(player, textInterval, fields);
}

/** Like useTextFrame, but for diagrams, which are updated more often. */
export function useDiagramFrame(player: Player, ...fields: (keyof Frame)[]): Frame {
  return useScheduled(player, diagramInterval, fields);
}

function useScheduled(player: Player, interval: number, fields: (keyof Frame)[]): Frame {
  const newest = player.frame.peek() as Frame;
  // Reading the signal subscribes the component. It always shows the newest frame, also when it is rendered for another reason.
  void player.scheduler.subscribe(newest, interval, fields).value;
  return newest;
}
