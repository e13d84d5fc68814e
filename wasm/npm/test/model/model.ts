// What the recipes promise. An observer with a perfect connection records each state of the store, and the model
// compares those with what the handles were told.
import { expect } from "vitest";
import { type Deferred, deferred } from "../../src/deferred.ts";
import { CompactedError, LockLostError, OutcomeUnknownError, UnavailableError } from "../../src/errors.ts";
import type { Store } from "../../src/store.ts";
import type { Fence, KeyValue, Lock, Tx } from "../../src/types.ts";
import type { Link, World } from "./world.ts";

/** The program's keys are on both sides of the locks', and `OWN_KEY` is among them. */
export const KEYS = ["a", "castaway/lock", "castaway/lock0", "z"];
export const LOCKS = ["x", "y"];
const OWN_KEY = "castaway/lock/own";
const TTL_MS = 30_000;

interface State {
  data: KeyValue[];
  /** The keys of all who hold or await a lock, oldest first. */
  queue: KeyValue[];
}

export interface Tab {
  db: Store;
  link: Link;
  isClosing: boolean;
  /** Counts the events that may make a call fail, and for how long the tab has been cut off. */
  mishaps: number;
  cutOffMs: number;
  /** Counts the times that it has given up on its responses. */
  stalls: number;
  lastList: string | undefined;
}

/** A call of a recipe. Its function may wait for `gate`. */
interface Call {
  id: string;
  tab: Tab;
  mishapsBefore: number;
  gate: Deferred<void>;
  isAtGate: boolean;
  outcome?: { value?: unknown; error?: unknown };
}

interface Write extends Call {
  holder: Holder | undefined;
  commits: number;
}

interface Holder extends Call {
  name: string;
  cutOffBefore: number;
  /** Whether nobody else has wanted the lock since this call began. */
  isAlone: boolean;
  lock?: Lock;
  /** Set once something has happened that may take the lock away. */
  mayLose: boolean;
  /** Set by a restore or a new start, of which a holder only learns from a message. */
  isFreed?: boolean;
  /** What its function has thrown, whether the lock was lost by then, and the tab's state at that time. */
  end?: { error: Error | undefined; wasLost: boolean; wasTold: boolean; stalls: number; cutOffMs: number };
}

const format = (kvs: { key: string; value: string }[]) => kvs.map((kv) => `${kv.key}=${kv.value}`).join(" ");
const isConnected = (tab: Tab) => tab.link.allowance === Infinity && tab.link.isOpen && !tab.isClosing;
const frontOf = ({ queue }: State, name: string) => queue.find(({ key }) => key.includes(`/${name}/`));
const holds = (state: State, name: string, fence: Fence) =>
  frontOf(state, name)?.key === fence.key && frontOf(state, name)?.createRevision === fence.createRevision;

export class Model {
  readonly tabs: (Tab | undefined)[] = [];
  readonly writes: Write[] = [];
  readonly holders: Holder[] = [];
  /** Until this time, a lock may still have the key of a caller that had no chance to remove it. */
  orphansUntil = 0;
  backup: Uint8Array | undefined;
  observer!: Store;
  readonly world: World;
  readonly #states: State[] = [{ data: [], queue: [] }];
  #revision = 1;
  /** For each value that a recipe tries to write, checks it against the state before its commit. */
  readonly #commitChecks = new Map<string, (before: State) => void>();
  /** Checks that need the states up to the current one. */
  readonly #pendingChecks: (() => void)[] = [];

  constructor(world: World) {
    this.world = world;
  }

  get #state(): State {
    return this.#states.at(-1) as State;
  }

  async start(): Promise<void> {
    await this.world.startNode(true);
    this.observer = (await this.world.open("observer")).db;
    await this.world.finish(this.observer.put(OWN_KEY, "kept", { ttl: 1e6 }));
    for (const key of KEYS.slice(1)) await this.world.finish(this.observer.put(key, "first"));
  }

  /** Opens a handle, which follows all keys from then on. The first two are in one process. */
  async open(index: number): Promise<Tab> {
    const { db, link } = await this.world.open(index < 2 ? "shared" : "separate");
    const tab: Tab = { db, link, isClosing: false, mishaps: 0, cutOffMs: 0, stalls: 0, lastList: undefined };
    this.tabs[index] = tab;

    const followLists = async () => {
      for await (const kvs of db.live({ prefix: "" })) {
        tab.lastList = format(kvs);
        this.#later(() =>
          expect(
            this.#states.map((s) => format(s.data)),
            "live",
          ).toContain(format(kvs)),
        );
      }
    };
    const followEvents = async () => {
      for await (const { key } of db.watch({ prefix: "" })) expect(KEYS, "a watch").toContain(key);
    };
    const fail = (error: unknown) => {
      if (!(tab.isClosing && error instanceof UnavailableError))
        this.#later(() => expect.fail(String(error)));
    };
    followLists().catch(fail);
    followEvents().catch((error) => error instanceof CompactedError || fail(error)); // a restore ends a watch
    return tab;
  }

  /** Runs a `transact` that reads keys and ranges and writes one key, or an `update` if `reads` is undefined. */
  write(
    tab: Tab,
    key: string,
    reads: (string | { start: string })[] | undefined,
    waits: boolean,
    isFenced: boolean,
  ) {
    const holder = isFenced ? this.holders.findLast((h) => h.tab === tab && h.lock) : undefined;
    const write: Write = { ...this.#newCall(tab), holder, commits: 0 };
    this.writes.push(write);
    const fence = holder?.lock?.fence;

    let attempts = 0;
    const chooseValue = async (seen: string[]) => {
      const value = `${write.id}.${attempts++}`;
      this.#commitChecks.set(value, (before) => {
        expect(++write.commits, `commits of ${value}`).toBe(1);
        const select = (read: string | { start: string }) =>
          before.data.filter((kv) => (typeof read === "string" ? kv.key === read : kv.key >= read.start));
        expect(seen, `what ${value} has read`).toEqual((reads ?? [key]).map(select).map(format));
        if (holder && fence) expect(holds(before, holder.name, fence), `the fence of ${value}`).toBe(true);
      });
      if (waits) await this.#waitAtGate(write);
      return value;
    };

    const formatOne = (key: string, value?: string) => (value === undefined ? "" : format([{ key, value }]));
    const work = async (tx: Tx) => {
      const seen = [];
      for (const read of reads ?? [])
        seen.push(
          typeof read === "string" ? formatOne(read, await tx.get(read)) : format((await tx.list(read)).kvs),
        );
      tx.put(key, await chooseValue(seen));
    };
    const change = (value?: string) => chooseValue([formatOne(key, value)]);
    this.#track(write, reads ? tab.db.transact(work, { fence }) : tab.db.update(key, change, { fence }));
  }

  /** Asks for a lock, whose function runs until its gate is opened. */
  async lock(tab: Tab, name: string, ifAvailable: boolean, throws: boolean): Promise<void> {
    const isCertain = this.#isQuiet();
    const wasFree = !frontOf(this.#state, name);
    const rivals = this.holders.filter((other) => other.name === name && !other.outcome);
    for (const rival of rivals) rival.isAlone = false;
    const isAlone = wasFree && rivals.length === 0;
    const holder: Holder = {
      ...this.#newCall(tab),
      name,
      isAlone,
      cutOffBefore: tab.cutOffMs,
      mayLose: false,
    };
    this.holders.push(holder);

    const work = async (lock: Lock) => {
      holder.lock = lock;
      this.#later(() => {
        const wasFirst = this.#states.some((state) => holds(state, name, lock.fence));
        expect(wasFirst, `${holder.id} was first in the queue`).toBe(true);
      });
      await this.#waitAtGate(holder);

      const [wasLost, wasTold] = [
        !holds(this.#state, name, lock.fence),
        lock.signal.reason instanceof LockLostError,
      ];
      const { stalls, cutOffMs } = tab;
      holder.end = { error: throws ? new Error("its own") : undefined, wasLost, wasTold, stalls, cutOffMs };
      if (holder.end.error) throw holder.end.error;
      return "done";
    };
    this.#track(holder, tab.db.lock(name, { ttl: TTL_MS / 1000, ifAvailable }, work));

    await this.world.settle();
    if (!isCertain) return;
    expect(holder.isAtGate, `${holder.id} gets a free lock, and no other`).toBe(wasFree);
    if (ifAvailable && !wasFree) expect(holder.outcome).toEqual({ value: undefined });
  }

  /** Runs a plain call, and checks its result. */
  async call<Result>(tab: Tab, call: Promise<Result>, check?: (result: Result, states: State[]) => void) {
    const { mishaps } = tab;
    try {
      const result = await call;
      this.#later(() => check?.(result, this.#states));
    } catch (error) {
      this.#later(() => this.#checkError({ tab, mishapsBefore: mishaps }, error));
    }
  }

  /** Lists all keys. */
  list(tab: Tab, limit: number, descending: boolean): void {
    void this.call(tab, tab.db.list({ prefix: "" }, { limit, descending }), ({ kvs, count }, states) => {
      const pageOf = ({ data }: State) =>
        `${data.length} ${format((descending ? data.toReversed() : data).slice(0, limit))}`;
      expect(states.map(pageOf), "a list").toContain(`${count} ${format(kvs)}`);
    });
  }

  /** Returns the calls whose functions are waiting. */
  atGates(): Call[] {
    return [...this.holders, ...this.writes].filter((call) => call.isAtGate);
  }

  async pass(milliseconds: number): Promise<void> {
    for (const tab of this.tabs) if (tab && tab.link.allowance < Infinity) tab.cutOffMs += milliseconds;
    await this.world.pass(milliseconds);
  }

  /** Notes that a tab has ended, or is about to, and whether it can't release its locks. */
  noteEnd(tab: Tab, leavesOrphans: boolean): void {
    tab.isClosing = true;
    tab.mishaps++;
    for (const holder of this.holders) holder.mayLose ||= holder.tab === tab;
    if (leavesOrphans) this.orphansUntil = this.world.clock.now + TTL_MS + 2000;
  }

  /** Notes that all locks have been taken away. */
  noteFreedLocks(): void {
    for (const holder of this.holders) holder.mayLose = holder.isFreed = true;
    this.orphansUntil = 0;
  }

  /** Records the new states, and checks all promises. */
  async check(): Promise<void> {
    await this.world.settle();
    await this.world.finish(this.#observe());
    for (const check of this.#pendingChecks.splice(0)) check();

    for (const tab of this.tabs)
      if (tab && isConnected(tab)) expect(tab.lastList, "live's last list").toBe(format(this.#state.data));
    for (const write of this.writes) this.#checkWrite(write);
    for (const holder of this.holders) this.#checkHolder(holder);
    if (this.#isQuiet()) for (const name of LOCKS) this.#checkQueue(name);
  }

  async #observe(): Promise<void> {
    const { revision: newest, compactedRevision } = await this.observer.status();
    // A restore renumbers the backup's history, whose commits aren't new.
    const isRestored = compactedRevision > this.#revision;
    for (let revision = Math.max(compactedRevision, this.#revision + 1); revision <= newest; revision++) {
      const success = [...KEYS, { prefix: "castaway/lock/" }].map((get) => ({ get, revision }));
      const kvs = (await this.observer.txn({ success })).responses.flatMap((r) =>
        r.type === "get" ? r.kvs : [],
      );
      if (revision === newest) expect(kvs.map(({ key }) => key)).toContain(OWN_KEY);

      const data = kvs.filter(({ key }) => KEYS.includes(key));
      const queue = kvs.filter(({ key }) => !KEYS.includes(key) && key !== OWN_KEY);
      queue.sort((a, b) => a.createRevision - b.createRevision);
      for (const { value, modRevision } of isRestored ? [] : data)
        if (modRevision === revision) this.#commitChecks.get(value)?.(this.#state);
      if (!isRestored || revision === newest) this.#checkTokens({ data, queue });
      this.#states.push({ data, queue });
    }
    this.#revision = newest;
  }

  #checkTokens(next: State): void {
    for (const name of LOCKS) {
      const [last, front] = [this.#states.findLast((state) => frontOf(state, name)), frontOf(next, name)];
      const previous = last && frontOf(last, name);
      if (front && previous && front.key !== previous.key)
        expect(front.createRevision, "a token").toBeGreaterThan(previous.createRevision);
    }
  }

  #checkWrite(write: Write): void {
    const { id, outcome, holder, commits } = write;
    if (!outcome) {
      const mayWait = this.writes.some((other) => other.isAtGate);
      if (this.#isQuiet() && !mayWait) expect.fail(`${id} hangs`);
    } else if (!outcome.error) {
      expect(commits, `commits of ${id}, which has succeeded`).toBe(1);
    } else {
      if (!(outcome.error instanceof OutcomeUnknownError)) expect(commits, `${id}: ${outcome.error}`).toBe(0);
      if (!(outcome.error instanceof LockLostError)) this.#checkError(write, outcome.error);
      else
        expect(holder?.lock && holds(this.#state, holder.name, holder.lock.fence), `${id}'s lock`).toBe(
          false,
        );
    }
  }

  #checkHolder(holder: Holder): void {
    const { id, tab, name, lock, end, outcome } = holder;
    // A renewal is due after a third of the ttl, so the rest is how long it may be delayed.
    if (!end) holder.mayLose ||= tab.cutOffMs - holder.cutOffBefore >= (2 * TTL_MS) / 3;
    if (!lock) {
      if (outcome?.error) expect(tab.isClosing && outcome.error).toBeInstanceOf(UnavailableError);
      else if (outcome) expect(holder.isAlone, `${id} is refused a free lock`).toBe(false);
      return;
    }

    const isTold = lock.signal.reason instanceof LockLostError || outcome?.error instanceof LockLostError;
    expect(isTold && !holder.mayLose, `${id} is told of a loss without a cause`).toBe(false);
    if (!end) {
      const isHeld = holds(this.#state, name, lock.fence);
      expect(isHeld || holder.mayLose, `${id} keeps its lock`).toBe(true);
      const mustKnow = !isHeld && !tab.isClosing && (isConnected(tab) || !holder.isFreed);
      if (mustKnow) expect(lock.signal.reason, `${id} is told`).toBeInstanceOf(LockLostError);
      if (tab.isClosing) expect(lock.signal.aborted, `${id} is told of the closing`).toBe(true);
    } else if (!outcome) {
      expect(isConnected(tab), `${id} hangs`).toBe(false);
    } else if (end.error) {
      expect(outcome.error).toBe(end.error);
    } else if (end.wasTold || (end.wasLost && tab.stalls === end.stalls && tab.cutOffMs === end.cutOffMs)) {
      expect(outcome.error, `${id} has lost its lock`).toBeInstanceOf(LockLostError);
    } else if (!isTold) {
      expect(outcome).toEqual({ value: "done" });
    }
  }

  /** Checks that a lock belongs to a running function if it belongs to anybody, and that nobody waits for a free one. */
  #checkQueue(name: string): void {
    const callers = this.holders.filter((holder) => holder.name === name);
    const isHeld = callers.some(
      ({ lock, isAtGate }) => isAtGate && lock && holds(this.#state, name, lock.fence),
    );
    const isAwaited = callers.some(({ lock, outcome }) => !lock && !outcome);
    if (!isHeld)
      expect([frontOf(this.#state, name), isAwaited], `the free lock ${name}`).toEqual([undefined, false]);
  }

  #checkError({ tab, mishapsBefore }: Pick<Call, "tab" | "mishapsBefore">, error: unknown): void {
    const isUnanswered = error instanceof OutcomeUnknownError || error instanceof UnavailableError;
    if (!isUnanswered || tab.mishaps === mishapsBefore) throw error;
  }

  /** Whether every message has arrived, and every key of a lock has a caller who can remove it. */
  #isQuiet(): boolean {
    const isSettled = (tab?: Tab) => !tab || isConnected(tab) || !tab.link.isOpen;
    return this.tabs.every(isSettled) && this.world.clock.now >= this.orphansUntil;
  }

  #newCall(tab: Tab): Call {
    const id = `call ${this.writes.length + this.holders.length}`;
    return { id, tab, mishapsBefore: tab.mishaps, gate: deferred(), isAtGate: false };
  }

  async #waitAtGate(call: Call): Promise<void> {
    call.isAtGate = true;
    await call.gate.promise;
    call.isAtGate = false;
  }

  #track(call: Call, result: Promise<unknown>): void {
    result.then(
      (value) => (call.outcome = { value }),
      (error) => (call.outcome = { error }),
    );
  }

  #later(check: () => void): void {
    this.#pendingChecks.push(check);
  }
}
