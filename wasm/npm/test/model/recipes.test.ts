// Random programs with `update`, `transact`, `lock`, and `live`, checked against model.ts. COMPLETE=1 runs many of them,
// and SEED=n others. fast-check shrinks a failure to a few steps.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { UnavailableError } from "../../src/errors.ts";
import { KEYS, LOCKS, Model, type Tab } from "./model.ts";
import { World } from "./world.ts";

const seed = Number(process.env.SEED ?? 1);
const runs = (few: number) => ({ seed, numRuns: process.env.COMPLETE ? 50 * few : few });

const key = fc.constantFrom(...KEYS);
const read = fc.oneof(key, fc.record({ start: key }));
const seldom = fc.constantFrom(false, false, false, true);

interface Step {
  tab: number;
  name: string;
  run(m: Model, tab: Tab): unknown;
}

/** Returns a kind of step, which runs with one of the tabs and with random arguments. */
function step<Args extends unknown[]>(
  weight: number,
  name: string,
  args: { [I in keyof Args]: fc.Arbitrary<Args[I]> },
  run: (m: Model, tab: Tab, ...args: Args) => unknown,
) {
  const arbitrary = fc.tuple(fc.nat(2), fc.tuple<Args>(...args)).map(([index, args]) => ({
    tab: index,
    run: (m: Model, tab: Tab) => run(m, tab, ...args),
    name: `${name} ${fc.stringify(args)}`,
  }));
  return { weight, arbitrary };
}

/** Fails the tab's calls. They may still be executed later, unless it starts a new session. */
function stall(tab: Tab, rejoins = false): void {
  tab.mishaps++;
  tab.stalls++;
  tab.link.listener.stall(new UnavailableError("the owner doesn't respond"));
  if (rejoins) tab.link.reset();
}

async function close(m: Model, tab: Tab): Promise<void> {
  const isCutOff = tab.link.allowance < Infinity;
  m.noteEnd(tab, isCutOff);
  let isClosed = false;
  void tab.db.close().then(() => (isClosed = true));
  await m.check();

  await m.pass(1000);
  if (isCutOff) stall(tab);
  await m.world.settle();
  expect(isClosed, "close has returned").toBe(true);
}

async function crash(m: Model, tab: Tab): Promise<void> {
  m.noteEnd(tab, true);
  tab.stalls++;
  tab.link.end();
  tab.link.listener.fail(new UnavailableError("the tab has crashed"));
}

function changeOwner(m: Model): Promise<void> {
  for (const tab of m.tabs) if (tab) tab.mishaps++;
  return m.world.startNode(false);
}

const backUp = (m: Model) => m.world.finish(m.observer.exportSnapshot());

async function restore(m: Model): Promise<void> {
  const backup = m.backup ?? (await backUp(m));
  m.noteFreedLocks();
  await m.world.finish(m.observer.importSnapshot(backup, { replace: true }));
}

/** Lets the function of one of the tab's calls go on, or else that of another tab. */
function openGate(m: Model, tab: Tab, choice: number): void {
  const own = m.atGates().filter((call) => call.tab === tab);
  const waiting = own.length > 0 ? own : m.atGates();
  waiting[choice % waiting.length]?.gate.resolve();
}

const calls = fc.oneof(
  step(5, "lock", [fc.constantFrom(...LOCKS), fc.boolean(), seldom], (m, tab, ...args) =>
    m.lock(tab, ...args),
  ),
  step(4, "transact", [key, fc.array(read, { maxLength: 2 }), fc.boolean(), seldom], (m, tab, ...args) =>
    m.write(tab, ...args),
  ),
  step(1, "update", [key, fc.boolean(), seldom], (m, tab, key, ...args) =>
    m.write(tab, key, undefined, ...args),
  ),
  step(6, "let a function go on", [fc.nat(3)], openGate),
  step(3, "delete", [fc.oneof(key, fc.constant({ prefix: "" }))], (m, tab, keys) => {
    void m.call(tab, tab.db.delete(keys));
  }),
  step(1, "list", [fc.integer({ min: 1, max: 4 }), fc.boolean()], (m, tab, ...args) => m.list(tab, ...args)),
);

const mishaps = fc.oneof(
  step(2, "wait for seconds", [fc.constantFrom(1, 8, 35)], (m, _, seconds) => m.pass(1000 * seconds)),
  step(4, "give up on the responses", [fc.boolean()], (_, tab, rejoins) => stall(tab, rejoins)),
  step(2, "change the owner", [], changeOwner),
  step(1, "close", [], close),
  step(1, "end all tabs", [fc.boolean()], async (m, _, crashes) => {
    for (const tab of m.tabs) if (tab?.link.isOpen) await (crashes ? crash : close)(m, tab);
  }),
  step(1, "export", [], async (m) => (m.backup = await backUp(m))),
  step(1, "restore", [], restore),
);

/** Cuts a tab off in the middle of a call, and usually lets its messages arrive after something else has happened. */
const interruptions = fc
  .tuple(fc.nat(4), calls, fc.array(calls, { maxLength: 1 }), mishaps, seldom)
  .map(([count, call, others, mishap, staysCutOff]): Step[] => {
    const allow = (count: number): Step => ({
      tab: call.tab,
      name: `deliver ${count} more messages`,
      run: (_, tab) => (tab.link.allowance = count),
    });
    return [
      allow(count),
      call,
      ...others,
      { ...mishap, tab: call.tab },
      ...(staysCutOff ? [] : [allow(Infinity)]),
    ];
  });

const programs = fc
  .array(fc.oneof(fc.array(calls, { maxLength: 4 }), fc.tuple(mishaps), interruptions), {
    maxLength: 40,
    size: "max",
  })
  .map((parts) => parts.flat())
  .map((steps) => ({
    steps,
    [fc.toStringMethod]: () => steps.map((s) => `\ntab ${s.tab}: ${s.name}`).join(""),
  }));

async function run({ steps }: { steps: Step[] }): Promise<void> {
  using world = new World();
  const m = new Model(world);
  await m.start();

  for (const { tab: index, run } of steps) {
    let tab = m.tabs[index];
    if (!tab?.link.isOpen) {
      if (m.tabs.length > 0 && !m.tabs.some((other) => other?.link.isOpen)) {
        m.noteFreedLocks();
        await world.startNode(true);
      }
      tab = await m.open(index);
      await m.check();
    }
    await run(m, tab);
    await m.check();
  }

  // In the end, every call must finish.
  for (const tab of m.tabs) if (tab) tab.link.allowance = Infinity;
  for (await m.check(); m.atGates().length > 0 || world.clock.now < m.orphansUntil; await m.check()) {
    const [call] = m.atGates();
    await (call ? call.gate.resolve() : m.pass(m.orphansUntil - world.clock.now));
  }
  expect([...m.holders, ...m.writes].filter((call) => !call.outcome).map((call) => call.id)).toEqual([]);
}

test("the recipes keep their promises", () => fc.assert(fc.asyncProperty(programs, run), runs(40)));

test("concurrent transactions need a linear amount of work, in whatever order they read", () =>
  fc.assert(
    fc.asyncProperty(
      fc.array(fc.shuffledSubarray(["own", "hot", "other", "range"]), { minLength: 1 }),
      async (orders) => {
        using world = new World();
        await world.startNode(true);
        const { db } = await world.open("shared");

        const numCalls = 40;
        let numRuns = 0;
        const call = (_: unknown, i: number) =>
          db.transact(async (tx) => {
            numRuns++;
            for (const read of orders[i % orders.length] ?? []) {
              if (read === "range") await tx.list({ start: "hot", end: `p${i}` });
              else await tx.get(read === "own" ? `z${i}` : read);
            }
            for (const key of ["hot", "other", `z${i}`]) tx.put(key, String(i));
          });
        await world.finish(Promise.all(Array.from({ length: numCalls }, call)));
        expect(numRuns).toBeLessThan(5 * numCalls);
      },
    ),
    runs(10),
  ));

test("a holder whose lease was granted late renews it in time", async () => {
  using world = new World();
  await world.startNode(true);
  const { db, link } = await world.open("shared");

  link.allowance = 0;
  const holding = db.lock(
    "l",
    { ttl: 30 },
    () => new Promise((resolve) => world.clock.setTimeout(resolve, 60_000)),
  );
  await world.pass(25_000);
  link.allowance = Infinity;
  await expect(world.finish(holding)).resolves.toBeUndefined();
});
