// Adapts @sinonjs/fake-timers where its timers and its Date differ from those of Node.

import { AsyncResource } from "node:async_hooks";
import { createRequire, syncBuiltinESMExports } from "node:module";
import { promisify } from "node:util";
import FakeTimers from "@sinonjs/fake-timers";
import { currentInstance } from "./process.ts";

// biome-ignore lint/suspicious/noExplicitAny: the functions have different signatures, and the types of two libraries
type AnyFunction = (...args: any[]) => any;

/** The functions that set a timer, with those that clear it. */
const TIMERS = [
  ["setTimeout", "clearTimeout"],
  ["setInterval", "clearInterval"],
  ["setImmediate", "clearImmediate"],
] as const;
type Functions = Record<(typeof TIMERS)[number][number], AnyFunction>;

/** The functions of node:timers/promises while a seed runs. */
let virtualPromises: Partial<Functions> | undefined;

// Jest copies the functions at the first import of the module, so an import here would give everybody the real ones.
const promises: typeof import("node:timers/promises") = createRequire(import.meta.url)(
  "node:timers/promises",
);

// CommonJS copies what it imports, so these functions must choose the clock when they are called.
for (const [name] of TIMERS) {
  const real: AnyFunction = promises[name];
  promises[name] = (...args: unknown[]) => (virtualPromises?.[name] ?? real)(...args);
}
syncBuiltinESMExports();

/** Replaces the global timers and clocks, until `restore`. */
export class VirtualTimers {
  readonly fake: FakeTimers.Clock;
  /** These two stay virtual after `restore`. */
  readonly setTimeout: (callback: () => void, milliseconds: number) => NodeJS.Timeout;
  readonly clearTimeout: (timer: NodeJS.Timeout) => void;
  private readonly real: Functions;
  private readonly installed: Functions;
  private readonly realDate = Date;
  private readonly virtualDate: DateConstructor;
  private readonly realScheduler = { wait: promises.scheduler.wait, yield: promises.scheduler.yield };
  private isRestored = false;

  /** `onReading` is called whenever Date is about to read the clock. */
  constructor(now: number, onReading: () => void) {
    if (typeof setImmediate === "undefined") {
      throw new Error(
        "castaway/test: run needs Node's timers, which jsdom hides: begin the file with /** @jest-environment node */",
      );
    }
    if ("clock" in setTimeout || "isFake" in Date) {
      throw new Error(
        "castaway/test: run installs its own fake timers: call useRealTimers first, or use startCluster",
      );
    }

    this.real = globalTimers();
    const toFake = [...TIMERS.flat(), "performance", "hrtime"] as const;
    this.fake = FakeTimers.install({ now, toFake: [...toFake], shouldClearNativeTimers: true });
    this.installed = globalTimers();
    const functions: Functions = this.fake;
    this.setTimeout = functions.setTimeout;
    this.clearTimeout = functions.clearTimeout;
    for (const [set, clear] of TIMERS) adaptTimers(functions, set, clear);
    this.virtualDate = dateWith(() => {
      if (this.isRestored) return this.realDate.now();
      onReading();
      return this.fake.now;
    });
    globalThis.Date = this.virtualDate;
    virtualPromises = Object.fromEntries(TIMERS.map(([name]) => [name, promises[name]]));
    // The library's own promisified timers would bypass adaptTimers.
    for (const name of ["setTimeout", "setImmediate"] as const)
      Reflect.set(this.installed[name], promisify.custom, promises[name]);
    promises.scheduler.wait = (delay, options) => promises.setTimeout(delay, undefined, options);
    promises.scheduler.yield = () => promises.setImmediate();
    syncBuiltinESMExports();
  }

  /** Restores the globals. The replacements become real too, because a spy can install them again later. */
  restore(): void {
    this.isRestored = true;
    this.fake.uninstall();
    globalThis.Date = this.realDate;
    virtualPromises = undefined;
    Object.assign(promises.scheduler, this.realScheduler);
    syncBuiltinESMExports();

    Object.assign(this.fake, this.real); // the installed functions call these
    for (const name of TIMERS.flat()) {
      Reflect.deleteProperty(this.installed[name], "clock");
      Reflect.set(this.installed[name], promisify.custom, Reflect.get(this.real[name], promisify.custom));
    }
    Reflect.deleteProperty(this.virtualDate, "isFake");
  }
}

function globalTimers(): Functions {
  return { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, clearImmediate };
}

/**
 * Gives one kind of timer Node's methods, and its callbacks their `this` and their AsyncLocalStorage.
 * The timers of a crashed instance never fire.
 */
function adaptTimers(fake: Functions, setName: keyof Functions, clearName: keyof Functions): void {
  const [set, clear] = [fake[setName], fake[clearName]];
  fake[clearName] = (timer) => {
    if (timer?.[Symbol.dispose] && "refed" in timer) timer.refresh = () => timer; // not for real timers
    clear(timer);
  };
  fake[setName] = (callback, ...args) => {
    if (typeof callback !== "function") return set(callback); // throws
    // An interval of 0 would fire forever at one instant.
    if (setName === "setInterval" && !(Number(args[0]) >= 1)) args[0] = 1;
    const context = new AsyncResource("VirtualTimer");
    const instance = currentInstance();
    const fire = (...values: unknown[]) =>
      instance?.isDead ? clear(timer) : context.runInAsyncScope(callback, timer, ...values);
    const timer: ReturnType<AnyFunction> = set(fire, ...args);
    const close = () => {
      fake[clearName](timer);
      return timer;
    };
    return Object.assign(timer, { close, [Symbol.dispose]: close });
  };
  // The library's uninstall reads properties of its own functions.
  Object.assign(fake[setName], set);
  Object.assign(fake[clearName], clear);
}

/** Returns a Date with another clock. It is no subclass, so its instances equal those of structuredClone. */
function dateWith(now: () => number): DateConstructor {
  const RealDate = Date;
  function VirtualDate(...args: unknown[]) {
    if (!new.target) return new RealDate(now()).toString();
    return Reflect.construct(RealDate, args.length > 0 ? args : [now()], new.target);
  }
  // Other fake timers refuse to replace a Date with isFake.
  const { prototype, parse, UTC } = RealDate;
  return Object.assign(VirtualDate, { prototype, parse, UTC, now, isFake: true }) as never;
}
