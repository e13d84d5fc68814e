import { expect, it } from "vitest";
import type { Command } from "../src/engine/types";
import type { Player } from "../src/shared/playback/player";
import { Walk } from "../src/shared/playback/slow-motion";

it("never asks for more than a second at once, however long it was calm", async () => {
  const asked: Command[] = [];
  const player = {
    frame: { peek: () => ({ messages: [] }) },
    ask: (command: Command) => Promise.resolve(asked.push(command)),
  };
  const walk = new Walk(player as unknown as Player, false, () => 0);
  await walk.do(() => Promise.resolve());
  for (let i = 0; i < 600; i++) {
    walk.tick(100, i < 500 ? 1 / 40 : undefined); // somebody reads for a while, and then acts
    await new Promise((done) => setTimeout(done));
  }
  expect(asked).toHaveLength(600);
  expect(Math.max(...asked.map((c) => c.time ?? 0))).toBe(1e9);
});
