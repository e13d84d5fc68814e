import { syncBuiltinESMExports } from "node:module";
import { performance as importedPerformance } from "node:perf_hooks";
import type FakeTimers from "@sinonjs/fake-timers";
import { type Clock, realSetImmediate, seededRandom } from "./clock.ts";
import { bindTo, currentInstance } from "./process.ts";
import { VirtualTimers } from "./virtual-timers.ts";

/** Virtual time begins at the same moment for every seed. */
const EPOCH = Date.UTC(2000, 0, 1);

/** After so many timers at one instant, or so many readings of the clock in one turn, the program is busy waiting. */
const MAX_TIMERS_PER_INSTANT = 1000;
const MAX_READINGS_PER_TURN = 10_000;
/** Further readings take so many microseconds, which is about as long as real work between them would. */
const READING_TIME = 10;
const READING_TIME_AFTER_AWAIT = 100;

/** After so many rounds of calls that take no time, the program is polling, and each round takes ROUND_TRIP ms. */
const MAX_FREE_ROUNDS = 100;
const ROUND_TRIP = 10;

const ERROR_EVENTS = ["uncaughtException", "unhandledRejection"] as const;

/** Lets all promise callbacks run. */
const realTurn = () => new Promise((resolve) => realSetImmediate(resolve));

/**
 * The global timers, clocks and Math.random of one seed. Time advances only in `drive`, when nothing else can happen.
 * Timers that are left at `restore` never fire, which ends whatever the program has left running.
 */
export class VirtualTime implements Clock {
  /** The first error that the task of `drive` has thrown, or that nobody has caught. */
  failure?: { error: unknown };
  private readonly timers: VirtualTimers;
  private readonly fake: FakeTimers.Clock;
  private readonly undo: (() => void)[] = [];
  private readonly turns: (() => void)[] = [];
  private readings = 0;
  private busyMicroseconds = 0;
  private hasAwaited = true;
  private timersAtInstant = 0;
  /** A round is the turns that are queued when it begins, so a burst of events is only one. */
  private rounds = 0;
  private turnsInRound = 0;
  private isRoundDelayed = false;
  private readonly onError = (error: unknown) => {
    this.failure ??= { error };
  };

  constructor(seed: number) {
    this.timers = new VirtualTimers(EPOCH, () => this.countReading());
    this.fake = this.timers.fake;
    this.undo.push(() => this.timers.restore());
    this.replace(Math, "random", seededRandom(seed));
    this.replaceMonotonicClocks();
    this.replaceWallClocks();
    this.replace(AbortSignal, "timeout", (milliseconds: number) => {
      const controller = new AbortController();
      const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError");
      const abort = bindTo(currentInstance(), () => controller.abort(reason));
      this.setTimeout(abort, milliseconds);
      return controller.signal;
    });
    // The test runner's own listeners would report such an error without its seed, and again for each rerun.
    const emitter: NodeJS.EventEmitter = process;
    for (const event of ERROR_EVENTS) {
      const listeners = emitter.rawListeners(event) as (() => void)[];
      const own = (error: unknown) => this.onError(error);
      emitter.removeAllListeners(event).on(event, own);
      this.undo.push(() => listeners.reduce((e, listener) => e.on(event, listener), emitter.off(event, own)));
    }
  }

  /** Makes every clock that measures durations virtual, and counts its readings. */
  private replaceMonotonicClocks(): void {
    const elapsed = this.countingReadings<[], number>(this.fake.performance.now);
    // The global is a fake by now, while node:perf_hooks and code that has saved it have the real object.
    this.replace(performance, "now", elapsed);
    this.replace(importedPerformance, "now", elapsed);
    this.replaceGetter(importedPerformance, "timeOrigin", () => EPOCH);
    const { hrtime } = process;
    this.replace(process, "hrtime", this.countingReadings<[[number, number]?], number[]>(hrtime));
    process.hrtime.bigint = this.countingReadings(hrtime.bigint);

    const clock = { _uptime: process.uptime }; // for unfaked, in case the store is loaded during the seed
    this.replace(process, "uptime", () => elapsed() / 1000);
    Object.assign(process.uptime, { clock });
    syncBuiltinESMExports();
  }

  /**
   * Makes Intl and Temporal follow Date. The library's fakes of them would miss the formatters that already exist,
   * break `instanceof`, and hide the readings.
   */
  private replaceWallClocks(): void {
    const { now } = Date;
    const { prototype } = Intl.DateTimeFormat;
    const { formatToParts } = prototype;
    const getFormat = Object.getOwnPropertyDescriptor(prototype, "format")?.get;
    this.replaceGetter(prototype, "format", function (this: Intl.DateTimeFormat) {
      const format = getFormat?.call(this);
      return (date = now()) => format(date);
    });
    this.replace(
      prototype,
      "formatToParts",
      function (this: Intl.DateTimeFormat, date: Date | number = now()) {
        return formatToParts.call(this, date);
      },
    );

    if (typeof Temporal === "undefined") return; // Node can be built without it
    const { Now } = Temporal;
    const instant = () => Temporal.Instant.fromEpochMilliseconds(now());
    const zoned = (zone: Temporal.TimeZoneLike = Now.timeZoneId()) => instant().toZonedDateTimeISO(zone);
    this.replace(Now, "instant", instant);
    this.replace(Now, "zonedDateTimeISO", zoned);
    this.replace(Now, "plainDateTimeISO", (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainDateTime());
    this.replace(Now, "plainDateISO", (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainDate());
    this.replace(Now, "plainTimeISO", (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainTime());
  }

  private replace<K extends string, A extends unknown[], R>(
    object: NoInfer<Record<K, (...args: A) => R>>,
    key: K,
    replacement: (...args: A) => R,
  ): void {
    const original = object[key];
    // A spy can install the replacement again after the seed.
    const isActive = () => this.undo.length > 0;
    function replaced(this: unknown, ...args: A): R {
      return (isActive() ? replacement : original).apply(this ?? object, args);
    }
    object[key] = replaced;
    this.undo.push(() => (object[key] = original));
  }

  private replaceGetter(object: object, key: string, get: () => unknown): void {
    const original = Object.getOwnPropertyDescriptor(object, key);
    Object.defineProperty(object, key, { get, configurable: true });
    this.undo.push(() =>
      original ? Object.defineProperty(object, key, original) : Reflect.deleteProperty(object, key),
    );
  }

  private countingReadings<A extends unknown[], R>(read: (...args: A) => R): (...args: A) => R {
    return (...args) => {
      this.countReading();
      return read(...args);
    };
  }

  /**
   * Makes busy waiting take time. For example, etcd3 fails at once while its circuit breaker is open, so a retry loop
   * without a pause would otherwise wait forever for Date.now to advance.
   */
  private countReading(): void {
    if (++this.readings <= MAX_READINGS_PER_TURN) return;
    this.busyMicroseconds += this.hasAwaited ? READING_TIME_AFTER_AWAIT : READING_TIME;
    if (this.hasAwaited) void Promise.resolve().then(() => (this.hasAwaited = true));
    this.hasAwaited = false;
    this.fake.now += Math.floor(this.busyMicroseconds / 1000);
    this.busyMicroseconds %= 1000;
  }

  /** Restores the globals. */
  restore(): void {
    for (const undo of this.undo.splice(0).reverse()) undo();
  }

  now(): number {
    return this.fake.now - EPOCH;
  }

  setTimeout(callback: () => void, milliseconds: number): NodeJS.Timeout {
    return this.timers.setTimeout(callback, milliseconds);
  }

  clearTimeout(timer: NodeJS.Timeout): void {
    this.timers.clearTimeout(timer);
  }

  nextTurn(callback: () => void): void {
    this.turns.push(callback);
  }

  /**
   * Calls `task`, and advances time until it has ended, anything else has thrown an error that nobody catches, or
   * `isOverdue` returns true. It returns false in the last case, and rejects if `signal` is aborted.
   */
  async drive(task: () => unknown, isOverdue: () => boolean, signal?: AbortSignal): Promise<boolean> {
    signal?.throwIfAborted();
    let hasReturned = false;
    let isOver = false;
    new Promise((resolve) => resolve(task())).then(() => {
      hasReturned = true;
      // Turns and immediates go first, and can still fail: etcd3 rethrows the error of a listener in an immediate.
      this.setTimeout(() => (isOver = true), 0);
    }, this.onError);
    for (;;) {
      await realTurn();
      signal?.throwIfAborted();
      if (isOver || this.failure) return true;
      if (!hasReturned && isOverdue()) return false;
      try {
        this.step();
      } catch (error) {
        this.onError(error);
      }
    }
  }

  /** Waits for a command of the engine that takes no time. The program gets the events that precede its result. */
  async finish<T>(command: Promise<T>): Promise<T> {
    let isOver = false;
    const result = command.finally(() => (isOver = true));
    result.catch(() => {}); // the caller gets it
    while (!isOver) {
      try {
        this.turns.shift()?.();
      } catch (error) {
        this.onError(error);
      }
      await realTurn();
    }
    return result;
  }

  /** Runs one callback, unless the program is busy waiting. */
  private step(): void {
    const { fake } = this;
    const wasBusy = this.readings > MAX_READINGS_PER_TURN;
    this.readings = 0;
    const before = fake.now;
    const isIdle = this.turns.length === 0;
    if (wasBusy) {
      fake.jump(0); // fires the timers that are overdue
    } else if (!isIdle && !this.isRoundDelayed) {
      this.takeTurn();
    } else if (fake.next() > before) {
      this.timersAtInstant = 0;
      if (isIdle) this.rounds = 0;
    } else if (++this.timersAtInstant > MAX_TIMERS_PER_INSTANT) {
      fake.tick(1);
    }
  }

  /** Runs the next turn, or lets timers go first if turns would otherwise keep time from ever advancing. */
  private takeTurn(): void {
    if (this.turnsInRound === 0) {
      this.turnsInRound = this.turns.length;
      this.isRoundDelayed = ++this.rounds > MAX_FREE_ROUNDS;
      if (this.isRoundDelayed) {
        this.setTimeout(() => (this.isRoundDelayed = false), ROUND_TRIP);
        return;
      }
    }
    this.turnsInRound--;
    this.turns.shift()?.();
  }
}
