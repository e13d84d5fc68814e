import type { Frame, Member } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { millisecond } from "../../shared/time";
import { currentExample, examples } from "../state/examples";
import type { Shortcut, ShortcutGroup } from "./shortcut-types";

/**
 * The keys of RaftScope: C, R, T, A, L. Its B, which resumes all members, is U here,
 * because slide remotes use B for a black screen.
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

/** Writes the next number to the key "request". */
async function sendPut(player: Player): Promise<void> {
  const frame = player.frame.value;
  if (!frame) return;
  await player.act(`client you@leader put request ${frame.console.length + 1}`);
}

async function restartLeader(player: Player): Promise<void> {
  const leader = player.frame.value && newestLeader(player.frame.value);
  if (!leader) return;
  if (await player.act(`crash ${leader.name}`)) return;
  await player.act(`restart ${leader.name}`);
}

/** Lets all election timers expire when the first one would. */
async function alignTimers(player: Player): Promise<void> {
  const members = membersWithElectionTimer(player.frame.value);
  const first = Math.min(...members.map((m) => m.timerUntil));
  await setTimers(player, members, () => first);
}

/** The time between two timers when they are spread. An election takes much less. */
const timerGap = 100 * millisecond;

/** Lets the election timers expire one after another, the first one when it would anyway. */
async function staggerTimers(player: Player): Promise<void> {
  const members = membersWithElectionTimer(player.frame.value);
  const first = Math.min(...members.map((m) => m.timerUntil));
  await setTimers(player, members, (i) => first + i * timerGap);
}

/** Makes clocks jump, so that the timers expire at the given times. */
async function setTimers(player: Player, members: Member[], expiry: (i: number) => number): Promise<void> {
  const playing = player.playing.value;
  player.pause();
  for (const [i, member] of members.entries()) {
    // When a clock jumps ahead, its timers expire earlier by the same time.
    const jump = Math.round((member.timerUntil - expiry(i)) * (1 + member.clockRate / 1e6));
    if (jump !== 0) await player.act(`clock ${member.name} jump ${jump > 0 ? "+" : ""}${jump}ns`);
  }
  if (playing) player.play();
}

async function resumeAll(player: Player): Promise<void> {
  const members = player.frame.value?.members ?? [];
  if (members.some((m) => m.paused)) await player.act("resume");
  if (members.some((m) => m.role === "down")) await player.act("restart");
}

/** Opens a scenario and goes to its first mark. */
async function openAtFirstMark(player: Player, name: string): Promise<void> {
  const scenario = examples.find((s) => s.name === name);
  if (!scenario) return;
  player.pause();
  if (await player.open(scenario.text)) return;
  currentExample.value = name;
  await player.find("caption", 1);
}

/** The member in the highest term that considers itself the leader. */
function newestLeader(frame: Frame) {
  return frame.members.filter((m) => m.role === "leader").sort((a, b) => b.term - a.term)[0];
}

/** The members with a running election timer. */
function membersWithElectionTimer(frame: Frame | null): Member[] {
  return (frame?.members ?? []).filter((m) => m.role !== "leader" && m.role !== "down" && m.timerUntil > 0);
}
