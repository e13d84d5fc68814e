// Plays a Raft lesson as a learner would.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./browser.mjs";

/** Returns the runs of a lesson, as the build has computed them. */
export const pageOf = (name) =>
  JSON.parse(readFileSync(join(root, "web", "engine", "lessons", `${name}.json`)));

const menuItems = {
  cut: "Cut off",
  split: "Move to the other side",
  join: "Reconnect",
  crash: "Crash",
  restart: "Restart",
  reboot: "Crash and restart",
  ask: "Ask for votes",
};

/** Makes a move such as "crash S1" or "read Bob S3". `press` is given each thing to press. */
export async function makeMove(page, move, press = (thing) => thing.click()) {
  const [verb, ...words] = move.split(" ");
  const thing = page.locator(`[data-target="${words[0]}"]`);
  const hasMenu = await thing.getAttribute("aria-haspopup");
  await press(thing);
  if (hasMenu) await press(page.getByRole("menuitem", { name: menuItems[verb] ?? `at ${words.at(-1)}` }));
}
