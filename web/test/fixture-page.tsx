// The lab with a fixture in place of the engine. With `npm run dev`, open /test/fixture.html. Add
// ?members=3 to change the cluster size, and ?show=forked or ?show=violated for other frames.
import { render } from "preact";
import type { Engine } from "../src/engine/client";
import type { Command, Frame } from "../src/engine/types";
import { App } from "../src/lab/app";
import { Player } from "../src/shared/playback/player";
import { applyTheme } from "../src/shared/theme";
import "../src/entry/lab.css";
import { forked, frame as plain, violated } from "./fixture";

const shown = new URLSearchParams(location.search).get("show");
const frame = shown === "forked" ? forked : shown === "violated" ? violated : plain;
const count = Number(new URLSearchParams(location.search).get("members") ?? frame.members.length);

/** The fixture's members, repeated up to the requested count. */
const members = Array.from({ length: count }, (_, i) => ({
  ...frame.members[i % frame.members.length],
  id: i + 1,
  name: `S${i + 1}`,
})) as Frame["members"];

const frozenFrame: Frame = {
  ...frame,
  members,
  blockedLinks: members.slice(1).flatMap((m) => [
    { from: 1, to: m.id },
    { from: m.id, to: 1 },
  ]),
  messages: frame.messages.filter((m) => m.from <= count && m.to <= count),
};

/** A fake engine that always returns the same frame, with only its time changed. */
class FrozenEngine implements Engine {
  #time = frame.time;

  call(command: Command): Promise<Frame> {
    if (command.kind === "advance") this.#time += command.time ?? 0;
    if (command.kind === "seek") this.#time = command.time ?? 0;
    return Promise.resolve({ ...frozenFrame, time: this.#time });
  }

  stop(): void {}
}

const player = new Player(() => new FrozenEngine());
applyTheme();
const root = document.getElementById("app");
if (root) render(<App player={player} />, root);
void player.open("");
