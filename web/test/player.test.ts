import { expect, it } from "vitest";
import { RecordedEngine } from "../src/engine/recorded";
import type { BeatKind, Command } from "../src/engine/types";
import { Player } from "../src/shared/player";

/** Returns a player whose engine has endless beats of one kind and half a second, and a function that plays it. */
async function playerOf(kind: BeatKind, isWaitMove = false) {
  const sent: Command[] = [];
  const call = async (command: Command) => {
    const time = sent.push(command);
    const isPending = command.kind === "seek" || command.kind === "continue";
    return {
      result: { isPending },
      members: [],
      halt: "",
      time,
      beat: { kind, until: time + 1, seconds: 0.5, timers: [], isWaitMove },
    };
  };
  const player = new Player(new RecordedEngine({ call, stop() {} }, new Promise(() => {})));
  await player.send({ kind: "example" });

  const play = async (seconds: number) => {
    const before = sent.length;
    for (let frame = 0; frame < seconds * 20; frame++) {
      player.tick(1 / 20);
      await new Promise((resolve) => setTimeout(resolve));
    }
    return sent.slice(before).map((command) => command.kind);
  };
  return { player, play, sent };
}

it("speeds a long move up, and ends it after five seconds", async () => {
  const { play } = await playerOf("move");
  expect(await play(1.2)).toEqual(["play", "play"]);
  const later = await play(3.7);
  expect([later.length > 15, later.includes("finish")]).toEqual([true, false]);
  expect(await play(0.3)).toContain("finish");
});

it("stands still for a menu, and for typing only between moves", async () => {
  for (const [kind, hold, beats] of [
    ["move", "menu", 0],
    ["move", "typing", 1],
    ["idle", "typing", 0],
  ] as const) {
    const { player, play } = await playerOf(kind);
    player.holds.add(hold);
    expect(await play(0.7)).toHaveLength(beats);
  }
});

it("pauses for Step and Back, and stays paused after a move only if the visitor has paused", async () => {
  const { player, play, sent } = await playerOf("move");
  await player.step();
  await player.step("back");
  expect(sent.slice(1)).toEqual([{ kind: "step" }, { kind: "back" }]);
  expect(await play(1)).toEqual([]);
  await player.act("heal");
  expect(await play(1)).toEqual([]);

  player.togglePause();
  await player.goTo(1, "finish");
  await player.act("heal");
  expect(await play(0.7)).toEqual(["play"]);
});

it("skips the time of a Wait, even in real time", async () => {
  const { player, play, sent } = await playerOf("move", true);
  player.speed.value = "real time";
  const until = player.frame.value?.beat.until;
  await play(0.7);
  expect(sent.slice(1)).toEqual([{ kind: "play", time: until }]);
});

it("cancels a command that does not end", async () => {
  const { player, sent } = await playerOf("idle");
  const seeking = player.goTo(1);
  while (sent.length < 5) await Promise.resolve();
  player.cancel();
  expect(await seeking).toEqual({ isPending: false });
});
