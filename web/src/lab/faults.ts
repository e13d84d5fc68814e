// The menus of the things that can be broken.

import type { Member } from "../engine/display";
import type { Frame, MessageDetails } from "../engine/types";
import type { Player } from "../shared/player";
import { type Items, type MenuItem, type MenuPage, openMenu } from "./menu";
import { openExample } from "./open";

const maxMembers = 9;

const promptItem = (label: string, field: NonNullable<MenuItem["field"]>): MenuItem => ({ label, field });

const nextMemberName = (frame: Frame) => `S${frame.setup.nextMember}`;

function isBlocked({ cluster }: Frame, from: Member, to: Member): boolean {
  return Boolean(
    cluster.blocked?.some((link) => link.from === from.id && link.to === to.id) ||
      cluster.sides?.some(({ members }) => members.includes(from.id) !== members.includes(to.id)),
  );
}

export function memberMenu(player: Player, frame: Frame, member: Member): MenuPage {
  const { name, role, paused } = member;
  const others = frame.members.filter((m) => m !== member);
  const isUp = role !== "down";
  const isCutOff = others.every((m) => isBlocked(frame, member, m) && isBlocked(frame, m, member));
  const hasCuts = others.some((m) => isBlocked(frame, member, m) || isBlocked(frame, m, member));
  const beyond = others.filter((m) => isBlocked(frame, member, m));
  const changeSides = () => {
    void player.act(`isolate ${name}`);
    void player.act(`heal ${name} | ${beyond.map((m) => m.name).join(" ")}`);
  };

  const links: Items = [
    ...others.map((other) => ({
      label: `Link to ${other.name}`,
      submenu: linkMenu(frame, member, other).items,
    })),
    others.length > 1 && {
      label: "Make it a bridge",
      hint: "the others can reach only this member",
      action: `bridge ${name}`,
    },
  ];
  const more: Items = [
    frame.cluster.sides?.length === 2 && !isCutOff && { label: "Move to the other side", run: changeSides },
    isUp &&
      role !== "leader" && {
        label: "Make it the leader",
        hint: "a leadership transfer",
        action: `transfer ${name}`,
      },
    role === "leader" &&
      others.length > 0 && {
        label: "Hand over to",
        hint: "a leadership transfer",
        submenu: others.map((m) => ({ label: m.name, action: `transfer ${m.name}` })),
      },
    isUp && { label: "Kill the process", hint: "keeps its files, synced or not", action: `kill ${name}` },
    others.length > 0 && { label: "Links", hint: "one-way, lossy, flapping", submenu: links },
    { label: "Disk", hint: "full, damaged, wiped", submenu: diskItems(member) },
    { label: "Clock", hint: "jump, drift", submenu: clockItems(member) },
    {
      label: "Membership",
      hint: "remove, replace, back up, restore",
      submenu: membershipItems(frame, member),
    },
  ];
  return {
    title: name,
    items: [
      isUp && {
        label: "Crash",
        hint: "keeps only what is on its disk",
        icon: "crash",
        action: `crash ${name}`,
      },
      !isUp && {
        label: "Restart",
        hint: member.fatalError ?? "from what is on its disk",
        icon: "restart",
        action: `restart ${name}`,
      },
      !isCutOff && {
        label: "Cut off",
        hint: "clients can still reach it",
        icon: "cut",
        action: `isolate ${name}`,
      },
      hasCuts && { label: "Reconnect", icon: "join", action: `heal ${name}` },
      isUp &&
        !paused &&
        role !== "leader" && {
          label: "Ask for votes",
          hint: "fires its election timer now",
          icon: "ask",
          action: `timeout ${name}`,
        },
      isUp &&
        !paused && {
          label: `Pause ${name}`,
          hint: "like a long garbage collection",
          icon: "pause",
          action: `pause ${name}`,
        },
      paused && { label: `Resume ${name}`, icon: "play", action: `resume ${name}` },
      { label: "More", hint: "leadership, links, disk, clock, membership", icon: "more", submenu: more },
    ],
  };
}

/** Returns the submenu that makes a member's clock jump or drift. The clock measures timeouts and leases. */
function clockItems({ name }: Member): MenuItem[] {
  return [
    promptItem("Let it jump …", {
      label: "Jump by",
      example: "+2s",
      action: (v) => `clock ${name} jump ${v}`,
    }),
    promptItem("Let it drift …", {
      label: "Faster or slower by",
      example: "+500000ppm",
      action: (v) => `clock ${name} rate ${v}`,
    }),
  ];
}

/** Returns the submenu that injects and repairs faults of a member's disk. Its speed has a dial. */
function diskItems({ name }: Member): MenuItem[] {
  const disk = (label: string, fault: string, hint?: string) => ({
    label,
    hint,
    action: `disk ${name} ${fault}`,
  });
  return [
    disk("Fill it up", "full 0B"),
    disk("Make the next fsync fail", "fail-sync", "fsync makes writes durable"),
    disk("Flip a bit in the log", "flip log", "the disk reports no error"),
    disk("Repair", "repair", "fixes everything but flipped bits"),
    disk("Wipe", "wipe", "the member will need replacing"),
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
    { label: "Back it up as a snapshot", action: `snapshot save backup ${name}`, separator: true },
    { label: "Restore the backup here as a new cluster", action: `snapshot restore backup ${name}` },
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
    {
      label: `Add ${next}`,
      hint: "it votes once it has caught up",
      icon: "join",
      action: `members add ${next}`,
    },
    {
      label: `Add ${next} as a learner`,
      hint: "receives the log but can’t vote",
      action: `members add-learner ${next}`,
    },
    {
      label: `Add ${next} without starting it`,
      hint: "as in etcd, it counts toward the quorum right away",
      action: `members add-voter ${next} not-started`,
    },
  ];
}

export function clusterMenu(player: Player, frame: Frame): MenuPage {
  const wait = (n: number) => ({
    label: `Wait ${n} s`,
    run: () => player.move({ kind: "wait", text: `${n}s` }),
  });
  const size = (n: number) => ({
    label: n === 1 ? "1 member" : `${n} members`,
    run: () => openExample(player, n),
  });
  const all = frame.members.map((m) => m.name).join(" ");
  return {
    title: "The cluster",
    items: [
      frame.members.length > 1 && {
        label: "Split the network",
        hint: "choose which members to cut off",
        icon: "cut",
        run: () => openMenu(splitMenu(frame, [])),
        staysOpen: true,
      },
      ...addMemberItems(frame).slice(0, 1),
      !frame.setup.isLive && {
        label: "Traffic",
        hint: "extra clients send requests nonstop",
        checked: frame.setup.hasTraffic,
        run: () => player.move({ kind: "traffic", text: "" }),
      },
      { label: "Let time pass", icon: "skip", submenu: [1, 10, 60].map(wait) },
      { label: "End all faults", icon: "restart", action: "end-faults" },
      {
        label: "Start over with another size",
        icon: "undo",
        submenu: Array.from({ length: maxMembers }, (_, i) => size(i + 1)),
      },
      {
        label: "More",
        hint: "a learner, a power failure, all links",
        icon: "more",
        submenu: [
          ...addMemberItems(frame).slice(1),
          { label: "Crash all members", action: `crash ${all}` },
          { label: "Partition into a ring", action: "ring" },
          { label: "All links", submenu: qualityItems("link") },
          {
            label: "End all faults and settle",
            hint: "checks that it recovers within 5 s",
            action: "settle 5s",
          },
        ],
      },
    ],
  };
}

function splitMenu(frame: Frame, side: string[]): MenuPage {
  const toggle = (name: string) =>
    side.includes(name) ? side.filter((other) => other !== name) : [...side, name].sort();
  const isValid = side.length > 0 && side.length < frame.members.length;
  return {
    title: "Split the network",
    items: [
      ...frame.members.map(({ name }) => ({
        label: name,
        checked: side.includes(name),
        run: () => openMenu(splitMenu(frame, toggle(name))),
        staysOpen: true,
      })),
      {
        label: "Cut these off",
        icon: "cut",
        separator: true,
        ...(isValid && { action: `isolate ${side.join(" ")}` }),
      },
    ],
  };
}

export function linkMenu(frame: Frame, a: Member, b: Member): MenuPage {
  const [forward, backward] = [isBlocked(frame, a, b), isBlocked(frame, b, a)];
  const pair = `${a.name} | ${b.name}`;
  const state = frame.links.find((link) => link.from === a.id && link.to === b.id);
  return {
    title: `The link ${a.name}–${b.name}${state ? `: ${state.text}` : ""}`,
    items: [
      !(forward && backward) && { label: "Cut it", action: `partition ${pair}` },
      !forward && { label: `Cut only ${a.name} → ${b.name}`, action: `partition ${a.name} > ${b.name}` },
      !backward && { label: `Cut only ${b.name} → ${a.name}`, action: `partition ${b.name} > ${a.name}` },
      (forward || backward) && { label: "Reconnect it", action: `heal ${pair}` },
      { label: "Let it flap", hint: "every 500 ms", action: `flap 500ms ${pair}` },
      ...qualityItems(`link ${pair}`),
    ],
  };
}

function qualityItems(link: string): Items {
  return [
    { label: "Lose half the messages", action: `${link} drop 50%`, separator: true },
    { label: "Lose 5% of the packets", hint: "TCP retransmits them", action: `${link} packet-loss 5%` },
    { label: "Reorder messages", action: `${link} latency 1ms..20ms reorder 100%` },
    { label: "Make it normal again", action: `${link} normal` },
  ];
}

/** Returns the faults of a message. */
export function messageItems({ name, isRaft }: MessageDetails): MenuItem[] {
  if (name === "") return [];
  const delay = (by: string) => ({ label: `By ${by}`, action: `delay ${name} by ${by.replace(" ", "")}` });
  const custom = promptItem("By …", {
    label: "Delay",
    example: "25ms",
    action: (v) => `delay ${name} by ${v}`,
  });
  const raftItems: MenuItem[] = [
    { label: "Duplicate it", icon: "swap", action: `duplicate ${name} by 5ms` },
    { label: "Deliver it now", icon: "skip", action: `deliver ${name}` },
  ];
  return [
    { label: "Drop it", icon: "no", action: `drop ${name}` },
    { label: "Delay it", icon: "pause", submenu: [...["10 ms", "100 ms", "2 s"].map(delay), custom] },
    ...(isRaft ? raftItems : []),
  ];
}
