import { expect, it } from "vitest";
import type { Command } from "../src/engine/types";
import type { Player } from "../src/shared/playback/player";
import { SlowMotion } from "../src/shared/playback/slow-motion";

it("never advances by more than a second, however long the cluster was idle", async () => {
  const commands: Command[] = [];
  const player = {
    frame: { peek: () => ({ messages: [] }) },
    request: (command: Command) => Promise.resolve(commands.push(command)),
  };
  const playback = new SlowMotion(player as unknown as Player, false, () => 0);
  await playback.update(() => Promise.resolve());
  for (let i = 0; i < 600; i++) {
    playback.tick(100);
    await new Promise((done) => setTimeout(done));
  }
  expect(commands).toHaveLength(600);
  expect(Math.max(...commands.map((c) => c.time ?? 0))).toBe(1e9);
});
