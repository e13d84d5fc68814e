// Simulated time is always in nanoseconds. It is converted only for display.

/** One millisecond in nanoseconds, the unit of simulated time. */
export const millisecond = 1e6;

/** One second in nanoseconds, the unit of simulated time. */
export const second = 1e9;

/** The playback speed that stands for "as fast as the simulator can run". */
export const maxSpeed = Number.POSITIVE_INFINITY;

/** The speeds to choose from, in simulated seconds per second. */
export const speeds: readonly { label: string; value: number }[] = [
  { label: "1/1000", value: 1 / 1000 },
  { label: "1/500", value: 1 / 500 },
  { label: "1/200", value: 1 / 200 },
  { label: "1/100", value: 1 / 100 },
  { label: "1/50", value: 1 / 50 },
  { label: "1/20", value: 1 / 20 },
  { label: "1/10", value: 1 / 10 },
  { label: "1/5", value: 1 / 5 },
  { label: "1/2", value: 1 / 2 },
  { label: "1", value: 1 },
  { label: "2", value: 2 },
  { label: "5", value: 5 },
  { label: "10", value: 10 },
  { label: "fastest", value: maxSpeed },
];

/** The initial playback speed, in simulated seconds per second: slow enough to follow a message. */
export const defaultSpeed = 1 / 50;

/** Formats `time`, in nanoseconds, as a clock reading: "4.812 s", "2 min 03.500 s". */
export function formatTime(time: number): string {
  const thousandths = Math.floor(Math.max(0, time) / millisecond);
  const minutes = Math.floor(thousandths / 60_000);
  const rest = ((thousandths % 60_000) / 1000).toFixed(3);
  return minutes === 0 ? `${rest} s` : `${minutes} min ${rest.padStart(6, "0")} s`;
}

/** Formats `time`, in nanoseconds, as a short axis label: "0 s", "2.5 s", "200 ms", "3 min". */
export function formatTick(time: number): string {
  if (time === 0) return "0 s";
  if (time < second) return `${roundTo3Decimals(time / millisecond)} ms`;
  if (time < 60 * second || time % (60 * second) !== 0) return `${roundTo3Decimals(time / second)} s`;
  return `${time / (60 * second)} min`;
}

function roundTo3Decimals(value: number): number {
  return Math.round(value * 1000) / 1000;
}

/** Formats a duration given in nanoseconds: "1.2 s", "35 ms", "350 µs". */
export function formatDuration(time: number): string {
  if (time >= second) return `${roundTo3Decimals(Math.round(time / (second / 100)) / 100)} s`;
  if (time >= millisecond) return `${Math.round(time / (millisecond / 10)) / 10} ms`;
  return `${Math.max(0, Math.round(time / 1000))} µs`;
}
