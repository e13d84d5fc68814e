import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { realEnvironment } from "../src/go.ts";
import { Timers } from "../src/timers.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Starts a timer of 100 ms, and 30 ms later replaces it during a resume, unless `delay` is undefined. */
function replaceTimer(delay: number | undefined) {
  const hostSetTimeout = vi.fn(setTimeout);
  const timers = new Timers({ ...realEnvironment, performance, setTimeout: hostSetTimeout, clearTimeout });
  const start = performance.now();
  const fired: [name: string, time: number][] = [];
  const note = (name: string) => () => fired.push([name, performance.now() - start]);

  const first = timers.set(note("first"), 100);
  vi.advanceTimersByTime(30);
  timers.reuseDuring(() => {
    timers.clear(first);
    if (delay !== undefined) timers.set(note("second"), delay);
  });
  return { timers, fired, hostSetTimeout };
}

test.for([
  { delay: 70, want: [["second", 100]], hostTimers: 1 },
  { delay: 10, want: [["second", 40]], hostTimers: 2 },
  { delay: 200, want: [["second", 230]], hostTimers: 2 },
  { delay: undefined, want: [], hostTimers: 1 },
])("a timer is reused only for the same deadline: $delay", ({ delay, want, hostTimers }) => {
  const { fired, hostSetTimeout } = replaceTimer(delay);
  vi.runAllTimers();
  expect(fired).toEqual(want);
  expect(hostSetTimeout).toHaveBeenCalledTimes(hostTimers);
});

test("a killed program leaves no reused timer behind", () => {
  replaceTimer(70).timers.clearAll();
  expect(vi.getTimerCount()).toBe(0);
});
