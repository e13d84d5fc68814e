import type { BlockedLink, Member } from "../../engine/display";
import type { Frame, Message } from "../../engine/types";
import { formatClockRate } from "./badges";

/** Where a menu item navigates: to the console or inspector for a member ID, or to a simulated time. */
type Destination = { console: number } | { inspect: number } | { seek: number };

/** A menu item: an action in scenario syntax, a navigation, or a submenu. */
export interface MenuItem {
  label: string;
  /** A short explanation, shown below the label. */
  hint?: string;
  action?: string;
  navigate?: Destination;
  submenu?: MenuItem[];
  /**
   * If set, the menu item opens a text input, prefilled with `example`. The `action` callback converts the
   * entered value to the simulator command to execute.
   */
  field?: { label: string; example: string; action: (value: string) => string };
  /** Whether a separator precedes the item. */
  separator?: boolean;
}

/** The maximum number of members in a scenario. */
const maxMembers = 9;

/**
 * Returns a context menu item that asks the user for a parameter, such as a delay, as described by `field`.
 */
function promptItem(label: string, field: NonNullable<MenuItem["field"]>): MenuItem {
  return { label, field, submenu: [] };
}

/** Returns the names of `members` separated by spaces, such as "S1 S2". */
function joinNames(members: Member[]): string {
  return members.map((m) => m.name).join(" ");
}

/** Returns the context menu of `member`: the common faults, navigation, and a submenu with all the rest. */
export function memberItems(frame: Frame, member: Member): MenuItem[] {
  const { name, id, role, paused } = member;
  const others = frame.members.filter((m) => m.id !== id && m.kind !== "outsider");
  const sides = `${name} | ${joinNames(others)}`;
  const isUp = role !== "down";
  const isIsolated = others.every(
    (m) => isBlocked(frame.blockedLinks, id, m.id) && isBlocked(frame.blockedLinks, m.id, id),
  );

  const more = [
    isUp &&
      !paused && { label: "Pause", hint: "frozen: keeps memory and connections", action: `pause ${name}` },
    isUp && { label: "Kill the process", hint: "keeps its files, synced or not", action: `kill ${name}` },
    isUp && role !== "leader" && { label: "Transfer leadership to it", action: `transfer ${name}` },
    others.length > 0 && { label: "Links", submenu: memberLinkItems(frame, member, others), separator: true },
    { label: "Clock", submenu: clockItems(member) },
    { label: "Disk", submenu: diskItems(member) },
    { label: "Membership", submenu: membershipItems(frame, member) },
  ];
  return [
    isUp && { label: "Crash", hint: "keeps only what was synced to disk", action: `crash ${name}` },
    !isUp && { label: "Restart", hint: "from what is on its disk", action: `restart ${name}` },
    !isIsolated && { label: "Isolate", hint: "clients can still reach it", action: `partition ${sides}` },
    hasBlockedLink(frame, id) && { label: "Heal its links", action: `heal ${sides}` },
    isUp && paused && { label: "Resume", action: `resume ${name}` },
    isUp && { label: "Time out now", hint: "stops waiting for a leader", action: `timeout ${name}` },
    { label: "Send commands here", navigate: { console: id }, separator: true },
    { label: "Inspect", navigate: { inspect: id } },
    { label: "More", submenu: more.filter((item) => item !== false) },
  ].filter((item) => item !== false);
}

/** Returns the submenu for the network links between `member` and each of `others`. */
function memberLinkItems(frame: Frame, member: Member, others: Member[]): MenuItem[] {
  return [
    ...others.map((other) => ({
      label: `Link to ${other.name}${isBlockedEitherWay(frame.blockedLinks, member.id, other.id) ? ", partitioned" : ""}`,
      submenu: linkItems(frame, member, other),
    })),
    ...(others.length > 1
      ? [
          {
            label: "Make it a bridge",
            hint: "the others can reach only this member",
            action: `bridge ${member.name}`,
            separator: true,
          },
        ]
      : []),
  ];
}

/** Returns the submenu that makes a member's clocks jump or drift. */
function clockItems({ name, clockRate }: Member): MenuItem[] {
  const wall = (span: string, by: string) => ({
    label: `Wall clock ${span}`,
    hint: "changes nothing: Raft does not use it",
    action: `clock ${name} wall ${by}`,
  });
  const jump = (span: string, by: string) => ({
    label: `Monotonic clock ${span}`,
    hint: "measures timeouts and leases",
    action: `clock ${name} jump ${by}`,
  });
  const rate = (ppm: number) => ({
    label: `Run at ${formatClockRate(ppm)}`,
    action: `clock ${name} rate ${ppm > 0 ? "+" : ""}${ppm}ppm`,
  });
  return [
    wall("1 h ahead", "+3600s"),
    wall("1 h back", "-3600s"),
    { ...jump("200 ms ahead", "+200ms"), separator: true },
    jump("2 s ahead", "+2s"),
    jump("200 ms back", "-200ms"),
    jump("2 s back", "-2s"),
    promptItem("Monotonic clock by …", {
      label: "Monotonic clock by",
      example: "+350ms",
      action: (v) => `clock ${name} jump ${v}`,
    }),
    { ...rate(500_000), separator: true },
    rate(100_000),
    rate(-100_000),
    rate(-500_000),
    promptItem("Run faster or slower by …", {
      label: "Faster or slower by",
      example: "-200ppm",
      action: (v) => `clock ${name} rate ${v}`,
    }),
    ...(clockRate === 0 ? [] : [{ label: "Run at normal speed", action: `clock ${name} rate +0ppm` }]),
  ];
}

/** Returns the submenu that injects and repairs faults of a member's disk. */
function diskItems({ name }: Member): MenuItem[] {
  const disk = (label: string, text: string, separator = false, hint?: string): MenuItem => ({
    label,
    ...(hint && { hint }),
    action: `disk ${name} ${text}`,
    separator,
  });
  return [
    disk("Fill it up", "full 0B"),
    disk("Leave 4 KiB free", "full 4KiB"),
    promptItem("Leave free …", {
      label: "Leave free",
      example: "64KiB",
      action: (v) => `disk ${name} full ${v}`,
    }),
    disk("Free the space again", "full unlimited"),
    disk("Make it 20 times slower", "slow 20", true),
    disk("Make it 200 times slower", "slow 200"),
    promptItem("Make it slower …", {
      label: "Times slower",
      example: "50",
      action: (v) => `disk ${name} slow ${v}`,
    }),
    disk("Restore normal speed", "slow 1"),
    disk("Make the next fsync fail", "fail-sync", true, "fsync makes writes durable"),
    disk("Lose the next fsync", "lose-sync", false, "it reports success, but saves nothing"),
    disk("Flip a bit in the log", "flip log", false, "the disk reports no error"),
    disk("Make a sector of the log unreadable", "unreadable log"),
    disk("Make a sector of the snapshot unreadable", "unreadable snapshot"),
    promptItem("Corrupt a value in the store …", {
      label: "Key",
      example: "greeting",
      action: (v) => `disk ${name} corrupt-value ${v}`,
    }),
    disk("Copy its files", "copy", true, "as a backup"),
    disk("Revert to the copy", "revert", false, "it loses all later writes"),
    disk("Repair", "repair", true, "all except flipped bits"),
    disk("Wipe", "wipe", false, "it has to be replaced"),
  ];
}

/** Returns the submenu of membership changes and disaster recovery actions for `member`. */
function membershipItems(frame: Frame, member: Member): MenuItem[] {
  const { name, kind } = member;
  return [
    ...(kind === "learner"
      ? [{ label: `Promote ${name} to a voter`, action: `members promote ${name}` }]
      : []),
    ...(kind === "outsider" ? [] : [{ label: `Remove ${name}`, action: `members remove ${name}` }]),
    ...(kind === "voter"
      ? [
          {
            label: `Replace ${name} with ${nextMemberName(frame)}`,
            action: `members add ${nextMemberName(frame)} remove ${name}`,
          },
        ]
      : []),
    ...addMemberItems(frame),
    { label: "Save a snapshot of it as a backup", action: `snapshot save backup ${name}`, separator: true },
    { label: "Restore the backup to it, as a new cluster", action: `snapshot restore backup ${name}` },
    {
      label: "Force a new cluster from it",
      hint: "if a majority is permanently lost",
      action: `force-new-cluster ${name}`,
    },
  ];
}

/** Returns the menu items that add a voter or a learner; none if the cluster is at its maximum size. */
function addMemberItems(frame: Frame): MenuItem[] {
  if (frame.members.filter((m) => m.kind !== "outsider").length >= maxMembers) return [];
  const next = nextMemberName(frame);
  return [
    { label: `Add ${next} as a voter`, action: `members add ${next}` },
    {
      label: `Add ${next} as a learner`,
      hint: "gets the log, but has no vote",
      action: `members add-learner ${next}`,
    },
  ];
}

/** Returns the name for a member to add, such as "S4". The names of removed members are never reused. */
function nextMemberName(frame: Frame): string {
  return `S${Math.max(0, ...frame.members.map((m) => m.id)) + 1}`;
}

/** Returns the menu items for cluster-wide actions, such as adding a member or healing all partitions. */
export function clusterItems(frame: Frame): MenuItem[] {
  const down = frame.members.some((m) => m.role === "down");
  return [
    ...addMemberItems(frame),
    ...(frame.blockedLinks.length > 0
      ? [{ label: "Heal all partitions", action: "heal", separator: true }]
      : []),
    ...(down ? [{ label: "Restart all crashed members", action: "restart" }] : []),
    ...(frame.members.some((m) => m.paused)
      ? [{ label: "Resume all paused members", action: "resume" }]
      : []),
    { label: "Partition into a ring", action: "ring", separator: true },
    { label: "Reset all links", action: "link normal" },
    { label: "End all faults", action: "end-faults", separator: true },
    { label: "End all faults and settle", action: "settle 5s" },
  ];
}

/** Returns the menu that partitions, degrades or heals the network link between `a` and `b`. */
export function linkItems(frame: Frame, a: Member, b: Member): MenuItem[] {
  const forward = isBlocked(frame.blockedLinks, a.id, b.id);
  const backward = isBlocked(frame.blockedLinks, b.id, a.id);
  const pair = `${a.name} | ${b.name}`;
  return [
    ...(forward && backward
      ? []
      : [{ label: `Partition ${a.name} – ${b.name}`, action: `partition ${pair}` }]),
    ...(forward
      ? []
      : [{ label: `One-way partition ${a.name} → ${b.name}`, action: `partition ${a.name} > ${b.name}` }]),
    ...(backward
      ? []
      : [{ label: `One-way partition ${b.name} → ${a.name}`, action: `partition ${b.name} > ${a.name}` }]),
    ...(forward || backward ? [{ label: `Heal link ${a.name} – ${b.name}`, action: `heal ${pair}` }] : []),
    {
      label: "Delay messages by 100 to 200 ms",
      action: `link ${pair} latency 100ms..200ms`,
      separator: true,
    },
    promptItem("Latency …", {
      label: "Latency",
      example: "20ms..50ms",
      action: (v) => `link ${pair} latency ${v}`,
    }),
    { label: "Drop half of the messages", action: `link ${pair} drop 50%` },
    { label: "Flap every 500 ms", action: `flap 500ms ${pair}` },
    { label: "Reset this link", action: `link ${pair} normal` },
  ];
}

/**
 * Returns the context menu of an in-flight message. Faults such as drop and delay are offered only if the
 * message has a name that a scenario can refer to.
 */
export function messageItems(message: Message): MenuItem[] {
  const { name, sent } = message;
  const origin = { label: "Go back to when it was sent", navigate: { seek: sent }, separator: true };
  if (!name) return [origin];
  const delay = (text: string, by: string) => ({
    label: `By ${text}`,
    action: `delay ${name} by ${by}`,
  });
  const customDelay = promptItem("By …", {
    label: "Delay by",
    example: "25ms",
    action: (v) => `delay ${name} by ${v}`,
  });
  return [
    { label: "Drop", action: `drop ${name}` },
    { label: "Duplicate", action: `duplicate ${name} by 5ms` },
    { label: "Deliver now", action: `deliver ${name}` },
    {
      label: "Delay",
      submenu: [delay("10 ms", "10ms"), delay("100 ms", "100ms"), delay("1 s", "1s"), customDelay],
    },
    origin,
  ];
}

/** Returns the context menu of the client `name`, which last contacted the member with ID `member`. */
export function clientItems(name: string, member: number): MenuItem[] {
  if (name === "you") return [{ label: "Send a command", navigate: { console: member } }];
  const pause = (seconds: number) => ({
    label: `Pause for ${seconds} s`,
    action: `pause client ${name} ${seconds}s`,
  });
  return [
    pause(1),
    pause(5),
    { label: "Drop its request", action: `drop request of ${name}`, separator: true },
    { label: "Drop its response", action: `drop response of ${name}` },
    { label: "Disconnect", action: `disconnect ${name}` },
  ];
}

/** Whether a partition blocks any link to or from member `id`. */
function hasBlockedLink(frame: Frame, id: number): boolean {
  return frame.blockedLinks.some((c) => c.from === id || c.to === id);
}

/** Whether a network partition blocks messages from member `senderId` to member `receiverId`. */
function isBlocked(blockedLinks: BlockedLink[], senderId: number, receiverId: number): boolean {
  return blockedLinks.some((c) => c.from === senderId && c.to === receiverId);
}

/** Whether a network partition blocks at least one direction between the members with IDs `a` and `b`. */
function isBlockedEitherWay(blockedLinks: BlockedLink[], a: number, b: number): boolean {
  return isBlocked(blockedLinks, a, b) || isBlocked(blockedLinks, b, a);
}
