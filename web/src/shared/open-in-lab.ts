import type { Player } from "./playback/player";
import { pageUrl } from "./site";

/** Opens the current run of `player` on the lab page, optionally at time `at`, in simulated nanoseconds. */
export async function openInLab(player: Player, at?: number): Promise<void> {
  const { frame } = await player.request({ kind: "share" });
  const moment = at === undefined ? "" : `&at=${at / 1e9}s`;
  location.href = pageUrl("lab", `${frame?.link?.slice(1) ?? ""}${moment}`);
}
