import type { Member } from "../../engine/display";
import type { Frame } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { millisecond } from "../../shared/time";
import { currentExample, examples } from "../state/examples";
import type { Shortcut, ShortcutGroup } from "./shortcut-types";

/**
 * Keyboard shortcuts that match those of the RaftScope visualizer. The exception is "resume all members",
 * which uses U instead of B, because presentation remotes send B to blank the screen.
 */
export const raftscopeShortcuts: ShortcutGroup = {
  title: "Cluster, as in RaftScope",
  shortcuts: [
    letterShortcut("C", "send a request to the leader", sendPut),
    letterShortcut("R", "restart the leader", restartLeader),
    letterShortcut("A", "let all election timers expire at once", alignTimers),
    letterShortcut("T", "let the election timers expire one by one", staggerTimers),
    letterShortcut("U", "resume or restart all members", resumeAll),
    letterShortcut("L", "show how a log is replicated", (player) =>
      openAtFirstMark(player, "log-replication"),
    ),
    letterShortcut("7", "show Figure 7 of the Raft paper", (player) => openAtFirstMark(player, "figure-7")),
    letterShortcut("8", "show Figure 8 of the Raft paper", (player) => openAtFirstMark(player, "figure-8")),
  ],
};

/** Returns a shortcut that calls `run` when `letter` is pressed without modifiers. */
function letterShortcut(
  letter: string,
  description: string,
  run: (player: Player) => Promise<void>,
): Shortcut {
  return {
    label: letter,
    combinations: [letter.toLowerCase()],
    description,
    run: ({ player }) => void run(player),
  };
}

/** Sends the leader a put of the key "request", with an increasing number as the value. */
async function sendPut(player: Player): Promise<void> {
  const frame = player.frame.value;
  if (!frame) return;
  await player.act(`client you@leader put request ${frame.console.length + 1}`);
}

/** Crashes the current leader, if there is one, and restarts it immediately. */
async function restartLeader(player: Player): Promise<void> {
  const leader = player.frame.value && newestLeader(player.frame.value);
  if (!leader) return;
  if (await player.act(`crash ${leader.name}`)) return;
  await player.act(`restart ${leader.name}`);
}

/** Makes all election timers expire together with the earliest one, to provoke a split vote. */
async function alignTimers(player: Player): Promise<void> {
  const members = membersWithElectionTimer(player.frame.value);
  const first = Math.min(...members.map((m) => m.timerUntil));
  await setTimers(player, members, () => first);
}

/** The simulated time between staggered election timeouts: ample for an election to finish. */
const timerGap = 100 * millisecond;

/** Makes the election timers expire timerGap apart, starting at the earliest current deadline. */
async function staggerTimers(player: Player): Promise<void> {
  const members = membersWithElectionTimer(player.frame.value);
  const first = Math.min(...members.map((m) => m.timerUntil));
  await setTimers(player, members, (i) => first + i * timerGap);
}

/**
 * Steps the clock of each members[i], so that its election timer expires at the simulated time expiry(i).
 */
async function setTimers(player: Player, members: Member[], expiry: (i: number) => number): Promise<void> {
  const playing = player.playing.value;
  player.pause();
  for (const [i, member] of members.entries()) {
    // Stepping a clock forward makes its timers fire earlier. Scale the step by the clock's drift (in ppm).
    const jump = Math.round((member.timerUntil - expiry(i)) * (1 + member.clockRate / 1e6));
    if (jump !== 0) await player.act(`clock ${member.name} jump ${jump > 0 ? "+" : ""}${jump}ns`);
  }
  if (playing) player.play();
}

/** Resumes all paused members and restarts all crashed members. */
async function resumeAll(player: Player): Promise<void> {
  const members = player.frame.value?.members ?? [];
  if (members.some((m) => m.paused)) await player.act("resume");
  if (members.some((m) => m.role === "down")) await player.act("restart");
}

/** Opens the example scenario called `name`, and seeks to the first caption or bookmark that it defines. */
async function openAtFirstMark(player: Player, name: string): Promise<void> {
  const scenario = examples.find((s) => s.name === name);
  if (!scenario) return;
  player.pause();
  if (await player.open(scenario.text)) return;
  currentExample.value = name;
  await player.find("caption", 1);
}

/** Returns the leader with the highest term, or undefined if no member considers itself leader. */
function newestLeader(frame: Frame) {
  return frame.members.filter((m) => m.role === "leader").sort((a, b) => b.term - a.term)[0];
}

/** The members with a running election timer. */
function membersWithElectionTimer(frame: Frame | null): Member[] {
  return (frame?.members ?? []).filter((m) => m.role !== "leader" && m.role !== "down" && m.timerUntil > 0);
}
