import type { Player } from "./playback/player";
import { pageUrl } from "./site";

/** Navigates to the lab with the player's run, optionally at a given simulated time. */
export async function openInLab(player: Player, at?: number): Promise<void> {
  const { frame } = await player.request({ kind: "share" });
  const moment = at === undefined ? "" : `&at=${at / 1e9}s`;
  location.href = pageUrl("lab", `${frame?.link?.slice(1) ?? ""}${moment}`);
}
