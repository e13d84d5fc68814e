import { signal } from "@preact/signals";
import { describe, expect, it } from "vitest";
import type { Engine } from "../src/engine/client";
import type { Role } from "../src/engine/display";
import { merge } from "../src/engine/merge";
import type { Command, Frame, TraceLine } from "../src/engine/types";
import type { LiveCluster } from "../src/lab/state/live-cluster";
import { summarizeEvents, visibleLines } from "../src/shared/event-log";
import { hasMilestone, Pacer } from "../src/shared/playback/pacing";
import { Player } from "../src/shared/playback/player";
import { frame } from "./fixture";

/** A fake engine that responds only when the test calls respond. */
class FakeEngine implements Engine {
  readonly commands: Command[] = [];
  readonly #waiting: { resolve: (f: Frame) => void; reject: (e: Error) => void }[] = [];

  call(command: Command): Promise<Frame> {
    this.commands.push(command);
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  async respond(change: Partial<Frame> = {}): Promise<void> {
    this.#waiting.shift()?.resolve({ ...frame, ...change });
    await new Promise((done) => setTimeout(done));
  }

  async fail(reason: string): Promise<void> {
    this.#waiting.shift()?.reject(new Error(reason));
    await new Promise((done) => setTimeout(done));
  }

  stop(): void {}
}

async function openPlayer(): Promise<{ player: Player; engine: FakeEngine }> {
  const engine = new FakeEngine();
  const player = new Player(() => engine);
  void player.open("castaway 1");
  await engine.respond();
  return { player, engine };
}

/** Returns a player attached to a fake live cluster that records actions. */
async function openLivePlayer() {
  const engine = new FakeEngine();
  const player = new Player(() => engine);
  const actions: string[] = [];
  const live = {
    endReason: signal(""),
    act: async (text: string) => void actions.push(text),
  } as unknown as LiveCluster;
  void player.openLive(live, "castaway 1", "");
  for (let i = 0; i < 2; i++) await engine.respond();
  return { player, engine, acts: actions };
}

describe("player of a live cluster", () => {
  it("stays at the live edge until the user seeks back", async () => {
    const { player, engine } = await openLivePlayer();
    void player.extendLive("castaway 1", "");
    expect(engine.commands.at(-1)).toMatchObject({ kind: "extend", seekToEnd: true });
    await engine.respond();
    player.tick(16); // only the cluster advances time
    expect(engine.commands.at(-1)?.kind).toBe("extend");
    void player.seek(0);
    await engine.respond({ time: 0 });
    void player.extendLive("castaway 1", "");
    expect(engine.commands.at(-1)).toMatchObject({ kind: "extend", seekToEnd: false });
  });

  it("returns to the live edge when playback catches up", async () => {
    const { player, engine } = await openLivePlayer();
    void player.seek(0);
    await engine.respond({ time: 0, head: 100 });
    player.tick(16);
    await engine.respond({ time: 50, head: 100 });
    expect(player.atLiveEdge.value).toBe(false);
    player.tick(16);
    await engine.respond({ time: 100, head: 100 });
    expect(player.atLiveEdge.value).toBe(true);
  });

  it("sends actions to the cluster until another run is opened", async () => {
    const { player, engine, acts } = await openLivePlayer();
    await player.act("crash S1");
    expect(acts).toEqual(["crash S1"]);
    void player.open("castaway 1");
    await engine.respond();
    void player.act("crash S2");
    expect(engine.commands.at(-1)).toMatchObject({ kind: "act", text: "crash S2" });
    expect(acts).toHaveLength(1);
  });
});

describe("player", () => {
  it("sends one command at a time", async () => {
    const { player, engine } = await openPlayer();
    void player.act("crash S1");
    void player.act("crash S2");
    expect(engine.commands.map((c) => c.text)).toEqual(["castaway 1", "crash S1"]);
    await engine.respond();
    expect(engine.commands.at(-1)?.text).toBe("crash S2");
  });

  it("advances only while playing and not busy", async () => {
    const { player, engine } = await openPlayer();
    player.tick(16);
    expect(engine.commands).toHaveLength(1);
    player.play();
    player.tick(16);
    player.tick(16);
    expect(engine.commands).toHaveLength(2);
    expect(engine.commands[1]?.kind).toBe("advance");
  });

  it("makes up for the time in which the engine was busy", async () => {
    const { player, engine } = await openPlayer();
    player.speed.value = 1;
    player.play();
    for (let i = 0; i < 3; i++) player.tick(10);
    await engine.respond({ time: frame.time + 10e6 });
    player.tick(10);
    expect(engine.commands.slice(1).map((c) => c.time)).toEqual([10e6, 30e6]);
  });

  it("drops superseded seeks", async () => {
    const { player, engine } = await openPlayer();
    for (const time of [1, 2, 3, 4]) void player.seek(time);
    await engine.respond();
    await engine.respond();
    expect(engine.commands.filter((c) => c.kind === "seek").map((c) => c.time)).toEqual([1, 4]);
  });

  it("repeats a seek until it completes, even if time does not advance", async () => {
    const { player, engine } = await openPlayer();
    void player.simulateTo(1000);
    await engine.respond({ time: 999, seeking: true });
    await engine.respond({ time: 999, seeking: true });
    await engine.respond({ time: 1000 });
    expect(engine.commands.filter((c) => c.kind === "seek").map((c) => c.time)).toEqual([1000, 1000, 1000]);
  });

  it("abandons a long seek when another one starts", async () => {
    const { player, engine } = await openPlayer();
    void player.simulateTo(1000);
    void player.seek(5);
    await engine.respond({ time: 400, seeking: true });
    await engine.respond({ time: 5 });
    expect(engine.commands.filter((c) => c.kind === "seek").map((c) => c.time)).toEqual([1000, 5]);
  });

  it("renders one group of panels per animation frame while time runs, and all of them when it pauses", async () => {
    const { player, engine } = await openPlayer();
    const first = player.frame.peek() as Frame;
    const { scheduler } = player;
    const groups = [scheduler.subscribe(first, 2, ["time"]), scheduler.subscribe(first, 2, ["events"])];
    const unchanged = scheduler.subscribe(first, 2, ["seed"]);
    player.play();
    const updates: boolean[][] = [];
    for (let i = 1; i <= 4; i++) {
      const before = groups.map((s) => s.peek());
      player.tick(16);
      await engine.respond({ time: frame.time + i, events: frame.events + i });
      updates.push(groups.map((s, k) => s.peek() !== before[k]));
    }
    expect(updates.map((u) => u.filter(Boolean).length)).toEqual([0, 1, 1, 1]);
    expect(unchanged.peek()).toBe(first);
    player.pause();
    for (const group of [...groups, unchanged]) expect(group.peek()).toBe(player.frame.peek());
  });

  it("pauses at a target time, at the end of the scenario, and when time can't advance", async () => {
    const engine = new FakeEngine();
    const player = new Player(() => engine);
    void player.open("castaway 1");
    await engine.respond({ time: 0, end: 50 });
    const arriveAt = async (time: number) => {
      player.tick(16);
      expect(engine.commands.at(-1)).toMatchObject({
        kind: "advance",
        time: time - (player.frame.value?.time ?? 0),
      });
      await engine.respond({ time });
      return [player.playing.value, player.haltReason.value];
    };
    player.playTo(20);
    expect(player.isPlayingTo(20)).toBe(true);
    expect(await arriveAt(20)).toEqual([false, ""]);
    player.play();
    expect(await arriveAt(50)).toEqual([false, "end"]);
    player.play();
    player.tick(16);
    await engine.respond({ time: 60 });
    expect(player.playing.value).toBe(true);
    player.tick(16);
    await engine.respond({ time: 60 });
    expect([player.playing.value, player.haltReason.value]).toEqual([false, "still"]);
  });

  it("pauses to step", async () => {
    const { player, engine } = await openPlayer();
    player.play();
    void player.step(-1);
    expect(player.playing.value).toBe(false);
    expect(engine.commands.at(-1)).toEqual({ kind: "step", events: -1 });
  });

  it("seeks forward and back by a duration", async () => {
    const { player, engine } = await openPlayer();
    void player.seekBy(1e6);
    await engine.respond();
    void player.seekBy(-1e6);
    expect(engine.commands.slice(1)).toEqual([
      { kind: "advance", time: 1e6 },
      { kind: "seek", time: frame.time - 1e6 },
    ]);
  });

  it("returns the error of a rejected command", async () => {
    const { player, engine } = await openPlayer();
    const done = player.open("nonsense");
    await engine.respond({ members: [], problem: { line: 1, column: 0, text: "expected castaway 1" } });
    expect(await done).toEqual({ line: 1, column: 0, text: "expected castaway 1" });
    expect(player.frame.value?.members).toHaveLength(5);
  });

  it("reports a fatal error, and restarts with the same scenario", async () => {
    const engines: FakeEngine[] = [];
    const player = new Player(() => {
      const engine = new FakeEngine();
      engines.push(engine);
      return engine;
    });
    void player.open("castaway 1");
    await engines[0]?.respond();
    player.play();
    player.tick(16);
    await engines[0]?.fail("out of memory");
    expect(player.fatalError.value).toBe("out of memory");
    expect(player.playing.value).toBe(false);
    void player.restart();
    await engines[1]?.respond();
    expect(player.fatalError.value).toBe("");
    expect(engines[1]?.commands[0]).toEqual({ kind: "open", text: "castaway 1" });
  });
});

describe("Pacer", () => {
  const vote = [{ significant: true }];
  const heartbeat = [{}];

  it("uses the selected speed while significant messages are in flight", () => {
    expect(new Pacer().step(vote, 16, 1 / 20, 1)).toEqual({ time: 800_000, idle: false });
  });

  it("speeds up while only heartbeats travel, up to a limit, and until something happens", () => {
    const pacer = new Pacer();
    const first = pacer.step(heartbeat, 100, 1 / 20, 1);
    expect(first.idle).toBe(true);
    expect(pacer.step(heartbeat, 100, 1 / 20, 1).time).toBeGreaterThan(first.time);
    for (let i = 0; i < 20; i++) pacer.step(heartbeat, 100, 1 / 20, 1);
    expect(pacer.step(heartbeat, 100, 1 / 20, 1).time).toBe(100e6);
    expect(pacer.step(vote, 100, 1 / 20, 1).time).toBe(5e6);
    expect(pacer.step(heartbeat, 100, 1 / 20, 1)).toEqual(first);
  });

  it("does not accelerate if the idle limit is below the selected speed", () => {
    expect(new Pacer().step(heartbeat, 16, 1 / 20, 0)).toEqual({ time: 800_000, idle: false });
    expect(new Pacer().step(heartbeat, 16, 2, 1)).toEqual({ time: 32e6, idle: false });
  });

  it("holds after a milestone", () => {
    const pacer = new Pacer();
    pacer.hold(20);
    expect([1, 2, 3].map(() => pacer.step(vote, 16, 1, 1).time)).toEqual([0, 0, 16e6]);
    const withS1Role = (role: Role) => ({
      ...frame,
      members: frame.members.map((m) => (m.id === 1 ? { ...m, role } : m)),
    });
    expect(hasMilestone(withS1Role("candidate"), withS1Role("leader"))).toBe(true);
    expect(hasMilestone(withS1Role("leader"), withS1Role("follower"))).toBe(false);
    expect(hasMilestone(frame, { ...frame, blockedLinks: [] })).toBe(true);
  });

  it("does not catch up after the tab was in the background", () => {
    expect(new Pacer().step(vote, 60_000, 1, 1).time).toBe(100e6);
  });
});

describe("merge", () => {
  it("keeps what did not change", () => {
    const { tracks: _, scenario: __, ...rest } = frame;
    const merged = merge(frame, rest);
    expect(merged.tracks).toBe(frame.tracks);
    expect(merged.scenario).toBe(frame.scenario);
  });

  it("distinguishes an unchanged list from an empty one", () => {
    const before = merge(null, frame);
    expect(before.trace).not.toEqual([]);
    const unchanged = { ...frame, trace: [], tracePatch: { removed: [], lines: [] } };
    expect(merge(before, unchanged).trace).toBe(before.trace);
    expect(merge(before, { ...frame, trace: [] }).trace).toEqual([]);
  });

  it("patches the tracks and reuses unchanged lists", () => {
    const before = merge(null, frame);
    const tracks = before.tracks;
    if (!tracks?.ops[0]) throw new Error("the fixture has no operations");
    const { tracks: _, ...rest } = frame;
    const op = { ...tracks.ops[0], id: 99 };
    const nothing = { rolesRemoved: 0, rolesAt: [], roles: [], faultsRemoved: 0, faultsAt: [], faults: [] };
    const tracksPatch = {
      ...nothing,
      opsRemoved: 1,
      opsAt: [tracks.ops.length - 1],
      ops: [op],
      violation: 7,
    };
    const after = merge(before, { ...rest, tracksPatch });
    expect(after.tracks).toEqual({ ...tracks, ops: [...tracks.ops.slice(1), op], violation: 7 });
    expect(after.tracks?.roles).toBe(tracks.roles);
    expect(after).not.toHaveProperty("tracksPatch");
  });

  it("does not carry over an earlier error", () => {
    const before = merge(null, { ...frame, problem: { line: 0, column: 0, text: "no" } });
    expect(merge(before, frame).problem).toBeUndefined();
  });
});

describe("summarizeEvents", () => {
  it("reads out the last three new events", () => {
    expect(summarizeEvents(frame, 3600e6)).toBe("A: counter is 7 at revision 31");
    expect(summarizeEvents(frame, 4500e6)).toBe("");
    expect(summarizeEvents(frame, 0)).toMatch(/^3 more events\. .*S5 crashes A: counter is 7/);
  });
});

describe("visibleLines", () => {
  const line = (time: number, kind: TraceLine["kind"]): TraceLine => ({ time, kind, text: String(time) });
  const trace = [1, 2, 3, 4].map((time) => line(time, "refused"));
  trace.push(line(5, "election"), line(6, "fault"), line(7, "fault"), line(8, "fault"), line(9, "response"));

  it("keeps refusals in a row from pushing out an election", () => {
    const lines = visibleLines(trace, false).map(({ line: { time }, hiddenBefore }) => [time, hiddenBefore]);
    expect(lines).toEqual([
      [9, 0],
      [8, 0],
      [7, 0],
      [6, 0],
      [5, 0],
      [4, 0],
      [3, 2],
    ]);
  });

  it("returns every line if all is set", () => {
    expect(visibleLines(trace, true).map((t) => t.line)).toEqual(trace.toReversed());
  });
});
