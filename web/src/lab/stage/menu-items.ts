import type { BlockedLink, Frame, Member, Message } from "../../engine/types";
import { rateWords } from "./badges";

/** The destination of a menu item that navigates instead of acting on the cluster. */
export type Place = { console: number } | { inspect: number } | { seek: number };

/** A menu item: an action in scenario syntax, a navigation, or a submenu. */
export interface Choice {
  label: string;
  /** A short explanation, shown below the label. */
  hint?: string;
  act?: string;
  go?: Place;
  more?: Choice[];
  /** A value to type, with an example, and the action that uses it. The engine checks the value. */
  field?: { label: string; example: string; act: (value: string) => string };
  /** Whether a separator precedes the item. */
  apart?: boolean;
}

/** The maximum number of members in a scenario. */
const mostMembers = 9;

/** Returns an item that prompts for a value. */
function free(label: string, field: NonNullable<Choice["field"]>): Choice {
  return { label, field, more: [] };
}

function names(members: Member[]): string {
  return members.map((m) => m.name).join(" ");
}

/** Returns the menu of a member. */
export function memberChoices(frame: Frame, member: Member): Choice[] {
  const { name, id } = member;
  const others = frame.members.filter((m) => m.id !== id && m.kind !== "outsider");
  return [
    ...(member.role === "down"
      ? [{ label: "Restart", hint: "from what is on its disk", act: `restart ${name}` }]
      : [{ label: "Crash", hint: "power fails: keeps only what was synced to disk", act: `crash ${name}` }]),
    ...(others.length > 0
      ? [
          {
            label: "Cut off from all",
            hint: "runs on, and clients still reach it",
            act: `cut ${name} | ${names(others)}`,
          },
        ]
      : []),
    ...(touches(frame, id) ? [{ label: "Heal its links", act: `heal ${name} | ${names(others)}` }] : []),
    ...(member.role === "down" ? [] : runningChoices(member)),
    ...(others.length > 0
      ? [{ label: "Links", more: linksChoices(frame, member, others), apart: true }]
      : []),
    { label: "Clock", more: clockChoices(member), apart: others.length === 0 },
    { label: "Disk", more: diskChoices(member) },
    { label: "Membership", more: membershipChoices(frame, member) },
    { label: "Send commands here", go: { console: id }, apart: true },
    { label: "Inspect", go: { inspect: id } },
  ];
}

function runningChoices({ name, paused, role }: Member): Choice[] {
  return [
    paused
      ? { label: "Resume", act: `resume ${name}` }
      : { label: "Pause", hint: "stands still: keeps memory and connections", act: `pause ${name}` },
    { label: "Kill the process", hint: "keeps its files, synced or not", act: `kill ${name}` },
    { label: "Time out now", hint: "stops waiting for a leader", act: `timeout ${name}` },
    ...(role === "leader" ? [] : [{ label: "Transfer leadership to it", act: `transfer ${name}` }]),
  ];
}

function linksChoices(frame: Frame, member: Member, others: Member[]): Choice[] {
  return [
    ...others.map((other) => ({
      label: `Link to ${other.name}${isCut(frame.blockedLinks, member.id, other.id) ? ", cut" : ""}`,
      more: linkChoices(frame, member, other),
    })),
    ...(others.length > 1
      ? [
          {
            label: "Cut all links except its own",
            hint: "only it reaches everybody",
            act: `bridge ${member.name}`,
            apart: true,
          },
        ]
      : []),
  ];
}

function clockChoices({ name, clockRate }: Member): Choice[] {
  const wall = (span: string, by: string) => ({
    label: `Wall clock ${span}`,
    hint: "changes nothing: Raft does not use it",
    act: `clock ${name} wall ${by}`,
  });
  const jump = (span: string, by: string) => ({
    label: `Monotonic clock ${span}`,
    hint: "measures time-outs and leases",
    act: `clock ${name} jump ${by}`,
  });
  const rate = (millionths: number) => ({
    label: `Run at ${rateWords(millionths)}`,
    act: `clock ${name} rate ${millionths > 0 ? "+" : ""}${millionths}ppm`,
  });
  return [
    wall("1 h ahead", "+3600s"),
    wall("1 h back", "-3600s"),
    { ...jump("200 ms ahead", "+200ms"), apart: true },
    jump("2 s ahead", "+2s"),
    jump("200 ms back", "-200ms"),
    jump("2 s back", "-2s"),
    free("Monotonic clock by …", {
      label: "Monotonic clock by",
      example: "+350ms",
      act: (v) => `clock ${name} jump ${v}`,
    }),
    { ...rate(500_000), apart: true },
    rate(100_000),
    rate(-100_000),
    rate(-500_000),
    free("Run faster or slower by …", {
      label: "Faster or slower by",
      example: "-200ppm",
      act: (v) => `clock ${name} rate ${v}`,
    }),
    ...(clockRate === 0 ? [] : [{ label: "Run at normal speed", act: `clock ${name} rate +0ppm` }]),
  ];
}

function diskChoices({ name }: Member): Choice[] {
  const disk = (label: string, words: string, apart = false, hint?: string): Choice => ({
    label,
    ...(hint && { hint }),
    act: `disk ${name} ${words}`,
    apart,
  });
  return [
    disk("Fill it up", "full 0B"),
    disk("Leave 4 KiB free", "full 4KiB"),
    free("Leave free …", {
      label: "Leave free",
      example: "64KiB",
      act: (v) => `disk ${name} full ${v}`,
    }),
    disk("Free the space again", "full unlimited"),
    disk("Make it 20 times slower", "slow 20", true),
    disk("Make it 200 times slower", "slow 200"),
    free("Make it slower …", {
      label: "Times slower",
      example: "50",
      act: (v) => `disk ${name} slow ${v}`,
    }),
    disk("Make it as fast as before", "slow 1"),
    disk("Make the next fsync fail", "fail-sync", true, "fsync puts data on disk for good"),
    disk("Make the next fsync lie", "lose-sync", false, "it reports success, but saves nothing"),
    disk("Flip a bit in the log", "flip log", false, "the disk reports no error"),
    disk("Make a sector of the log unreadable", "unreadable log"),
    disk("Make a sector of the snapshot unreadable", "unreadable snapshot"),
    free("Change a value in the store …", {
      label: "Key",
      example: "greeting",
      act: (v) => `disk ${name} corrupt-value ${v}`,
    }),
    disk("Copy its files", "copy", true, "as a backup"),
    disk("Put the copy back", "revert", false, "it forgets all since then"),
    disk("Repair", "mend", true, "all except flipped bits"),
    disk("Wipe", "wipe", false, "it has to be replaced"),
  ];
}

function membershipChoices(frame: Frame, member: Member): Choice[] {
  const { name, kind } = member;
  return [
    ...(kind === "learner" ? [{ label: `Promote ${name} to a voter`, act: `members promote ${name}` }] : []),
    ...(kind === "outsider" ? [] : [{ label: `Remove ${name}`, act: `members remove ${name}` }]),
    ...(kind === "voter"
      ? [
          {
            label: `Replace ${name} with ${nextName(frame)}`,
            act: `members add ${nextName(frame)} remove ${name}`,
          },
        ]
      : []),
    ...addChoices(frame),
    { label: "Save a snapshot of it as a backup", act: `snapshot save backup ${name}`, apart: true },
    { label: "Restore the backup to it, as a new cluster", act: `snapshot restore backup ${name}` },
    {
      label: "Let it go on alone, as a new cluster",
      hint: "if a majority is lost for good",
      act: `force-new-cluster ${name}`,
    },
  ];
}

function addChoices(frame: Frame): Choice[] {
  if (frame.members.filter((m) => m.kind !== "outsider").length >= mostMembers) return [];
  const next = nextName(frame);
  return [
    { label: `Add ${next} as a voter`, act: `members add ${next}` },
    {
      label: `Add ${next} as a learner`,
      hint: "gets the log, but has no vote",
      act: `members add-learner ${next}`,
    },
  ];
}

/** The name for a new member. Names are never reused. */
function nextName(frame: Frame): string {
  return `S${Math.max(0, ...frame.members.map((m) => m.id)) + 1}`;
}

/** Returns the menu of the whole cluster. */
export function clusterChoices(frame: Frame): Choice[] {
  const down = frame.members.some((m) => m.role === "down");
  return [
    ...addChoices(frame),
    ...(frame.blockedLinks.length > 0 ? [{ label: "Heal all cuts", act: "heal", apart: true }] : []),
    ...(down ? [{ label: "Restart all crashed members", act: "restart" }] : []),
    ...(frame.members.some((m) => m.paused) ? [{ label: "Resume all paused members", act: "resume" }] : []),
    { label: "Connect each member only to its neighbours", act: "ring", apart: true },
    { label: "Reset all links", act: "link normal" },
    { label: "End all faults", act: "calm", apart: true },
    { label: "End all faults, and let it settle", act: "settle 5s" },
  ];
}

/** Returns the menu of a link. */
export function linkChoices(frame: Frame, a: Member, b: Member): Choice[] {
  const there = cutFrom(frame.blockedLinks, a.id, b.id);
  const back = cutFrom(frame.blockedLinks, b.id, a.id);
  const pair = `${a.name} | ${b.name}`;
  return [
    ...(there && back ? [] : [{ label: `Cut link ${a.name} – ${b.name}`, act: `cut ${pair}` }]),
    ...(there ? [] : [{ label: `Cut only ${a.name} → ${b.name}`, act: `cut ${a.name} > ${b.name}` }]),
    ...(back ? [] : [{ label: `Cut only ${b.name} → ${a.name}`, act: `cut ${b.name} > ${a.name}` }]),
    ...(there || back ? [{ label: `Heal link ${a.name} – ${b.name}`, act: `heal ${pair}` }] : []),
    { label: "Delay messages by 100 to 200 ms", act: `link ${pair} latency 100ms..200ms`, apart: true },
    free("Latency …", { label: "Latency", example: "20ms..50ms", act: (v) => `link ${pair} latency ${v}` }),
    { label: "Lose half of the messages", act: `link ${pair} drop 50%` },
    { label: "Cut and heal it every 500 ms", act: `flap 500ms ${pair}` },
    { label: "Reset this link", act: `link ${pair} normal` },
  ];
}

/** Returns the menu of a message. Actions can only refer to messages that have a name. */
export function messageChoices(message: Message): Choice[] {
  const { name, sent } = message;
  const origin = { label: "Go back to when it was sent", go: { seek: sent }, apart: true };
  if (!name) return [origin];
  const later = (words: string, by: string) => ({
    label: `By ${words}`,
    act: `delay ${name} by ${by}`,
  });
  const longer = free("By …", { label: "Delay by", example: "25ms", act: (v) => `delay ${name} by ${v}` });
  return [
    { label: "Drop", act: `drop ${name}` },
    { label: "Duplicate", act: `double ${name} by 5ms` },
    { label: "Deliver now", act: `deliver ${name}` },
    { label: "Delay", more: [later("10 ms", "10ms"), later("100 ms", "100ms"), later("1 s", "1s"), longer] },
    origin,
  ];
}

/** Returns the menu of a client. */
export function clientChoices(name: string, member: number): Choice[] {
  if (name === "you") return [{ label: "Send a command", go: { console: member } }];
  const pause = (seconds: number) => ({
    label: `Pause for ${seconds} s`,
    act: `pause client ${name} ${seconds}s`,
  });
  return [
    pause(1),
    pause(5),
    { label: "Lose its request", act: `drop request of ${name}`, apart: true },
    { label: "Lose the answer", act: `drop answer of ${name}` },
    { label: "Break its connection", act: `disconnect ${name}` },
  ];
}

function touches(frame: Frame, id: number): boolean {
  return frame.blockedLinks.some((c) => c.from === id || c.to === id);
}

function cutFrom(cuts: BlockedLink[], from: number, to: number): boolean {
  return cuts.some((c) => c.from === from && c.to === to);
}

function isCut(cuts: BlockedLink[], a: number, b: number): boolean {
  return cutFrom(cuts, a, b) || cutFrom(cuts, b, a);
}
