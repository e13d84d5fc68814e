import { renderToString } from "preact-render-to-string";
import { describe, expect, it } from "vitest";
import type { Member, MemberKind } from "../src/engine/display";
import type { ClientState, Frame } from "../src/engine/types";
import { DiskView } from "../src/lab/inspector/disk";
import { Leases } from "../src/lab/inspector/leases";
import { describeMembership } from "../src/lab/inspector/membership";
import { RaftState } from "../src/lab/inspector/raft-state";
import { formatClockOffset, formatClockRate, memberBadges } from "../src/lab/stage/badges";
import { ClientNode } from "../src/lab/stage/clients";
import { layOutColumns } from "../src/lab/stage/log-columns";
import { ringMembers } from "../src/lab/stage/member-status";
import {
  clusterItems,
  linkItems,
  type MenuItem,
  memberItems,
  messageItems,
} from "../src/lab/stage/menu-items";
import { layOutRing } from "../src/lab/stage/ring-layout";
import { SpaceTimeDiagram } from "../src/lab/stage/spacetime";
import { arrowPath, layOutSpaceTime, timeTicks, timeToY } from "../src/lab/stage/spacetime-layout";
import { ClusterDiagram } from "../src/lab/stage/stage";
import { roleLabel } from "../src/shared/figure/member";
import { formatDuration } from "../src/shared/time";
import { frame, now } from "./fixture";

const ms = 1e6;
const [s1, s2] = frame.members as [Member, Member];

function renderCluster(f: Frame): string {
  const ids = ringMembers(f.members).map((m) => m.id);
  return renderToString(<ClusterDiagram frame={f} ring={layOutRing(ids, f.clients.length, 856, 470)} />);
}

function count(text: string, part: string): number {
  return text.split(part).length - 1;
}

/** The frame with its second member changed. */
function withS2(change: Partial<Member>): Frame {
  return { ...frame, members: frame.members.map((m) => (m.id === 2 ? { ...m, ...change } : m)) };
}

/** Returns all actions of a menu, including those in submenus. */
function actionsOf(items: MenuItem[]): string[] {
  return items.flatMap((c) => [...(c.action === undefined ? [] : [c.action]), ...actionsOf(c.submenu ?? [])]);
}

describe("a member's status", () => {
  it.each<[Partial<Member>, string[]]>([
    [{}, []],
    [{ paused: true }, ["paused"]],
    [{ diskState: "full" }, ["disk full"]],
    [{ clockOffset: 500 * ms }, ["clock +500 ms"]],
    [{ clockRate: -500_000 }, ["clock × 0.5"]],
    [{ clockOffset: ms, clockRate: 100 }, []],
    [{ kind: "leaving" }, ["leaving"]],
    [{ kind: "outsider", paused: true }, ["paused", "not a member"]],
  ])("%o", (change, words) => expect(memberBadges({ ...s2, ...change }).map((b) => b.text)).toEqual(words));

  it("is both drawn and in the accessible name", () => {
    const svg = renderCluster(withS2({ paused: true, diskState: "slow x20" }));
    expect(count(svg, "paused, disk slow x20")).toBe(2);
  });

  it.each<[Partial<Member>, string, string]>([
    [{ kind: "learner" }, "learner", "f-member follower learner"],
    [{ role: "down", fatalError: "its disk was wiped" }, "dead", "f-member down"],
    [{ role: "pre-candidate" }, "pre-vote", "<polygon"],
  ])("%o has a label and a shape", (change, word, shape) => {
    expect(roleLabel({ ...s2, ...change })).toBe(word);
    expect(renderCluster(withS2(change))).toContain(`>${word}<`);
    expect(renderCluster(withS2(change))).toContain(shape);
  });

  it("takes removed members off the ring once they are down", () => {
    expect(ringMembers(withS2({ kind: "outsider", role: "down" }).members).map((m) => m.id)).toEqual([
      1, 3, 4, 5,
    ]);
    expect(ringMembers(withS2({ kind: "outsider" }).members)).toHaveLength(5);
  });

  it("formats clock offsets and rates", () => {
    expect(formatClockOffset(-2.5e9)).toBe("−2.5 s");
    expect(formatClockRate(100_000)).toBe("× 1.1");
  });
});

describe("describeMembership", () => {
  const name = (id: number) => `S${id}`;
  const plain = { index: 3, committed: true, joint: false, voters: [1, 2, 3], outgoing: [], learners: [] };

  it.each([
    [plain, "S1 S2 S3 vote, majority 2"],
    [{ ...plain, learners: [4] }, "S1 S2 S3 vote, majority 2; learners: S4"],
    [
      { ...plain, joint: true, voters: [1, 2, 3, 4], outgoing: [1, 2, 3] },
      "joint: 2 of S1 S2 S3 and 3 of S1 S2 S3 S4",
    ],
  ])("%o", (membership, words) => expect(describeMembership(membership, name)).toBe(words));
});

describe("menu items", () => {
  it("of a member are actions in scenario syntax", () => {
    const offered = actionsOf(memberItems({ ...frame, blockedLinks: [] }, s2));
    for (const action of [
      "crash S2",
      "kill S2",
      "pause S2",
      "timeout S2",
      "transfer S2",
      "partition S2 | S1 S3 S4 S5",
      "bridge S2",
      "partition S2 > S4",
      "partition S4 > S2",
      "flap 500ms S2 | S3",
      "clock S2 jump +200ms",
      "clock S2 rate -500000ppm",
      "disk S2 fail-sync",
      "disk S2 flip log",
      "disk S2 repair",
      "disk S2 wipe",
      "members remove S2",
      "members add S6",
      "members add-learner S6",
      "force-new-cluster S2",
      "snapshot save backup S2",
      "snapshot restore backup S2",
    ]) {
      expect(offered).toContain(action);
    }
  });

  it("depend on the member's state", () => {
    const of = (change: Partial<Member>) => actionsOf(memberItems(frame, { ...s2, ...change }));
    expect(of({ role: "down" })).toContain("restart S2");
    expect(of({ role: "down" })).not.toContain("crash S2");
    expect(of({ paused: true })).toContain("resume S2");
    expect(of({ kind: "learner" })).toContain("members promote S2");
    expect(of({ kind: "outsider" })).not.toContain("members remove S2");
    expect(of({ role: "leader" })).not.toContain("transfer S2");
  });

  it("of a partitioned link offer to heal it", () => {
    expect(actionsOf(linkItems(frame, s1, s2))).toContain("heal S1 | S2");
    expect(actionsOf(linkItems(frame, s1, s2))).not.toContain("partition S1 | S2");
  });

  it("allow at most nine members, and never reuse a name", () => {
    const nine = Array.from({ length: 9 }, (_, i) => ({ ...s2, id: i + 1, name: `S${i + 1}` }));
    expect(actionsOf(clusterItems({ ...frame, members: nine })).some((a) => a.startsWith("members"))).toBe(
      false,
    );
    const gone = nine.map((m): Member => (m.id === 9 ? { ...m, kind: "outsider" } : m));
    expect(actionsOf(clusterItems({ ...frame, members: gone }))).toContain("members add S10");
  });

  it("of a message refer to it by name", () => {
    const [message] = frame.messages as [Frame["messages"][number]];
    expect(actionsOf(messageItems({ ...message, name: "S3>S2 AppendEntries 5.27" }))).toEqual([
      "drop S3>S2 AppendEntries 5.27",
      "duplicate S3>S2 AppendEntries 5.27 by 5ms",
      "deliver S3>S2 AppendEntries 5.27",
      "delay S3>S2 AppendEntries 5.27 by 10ms",
      "delay S3>S2 AppendEntries 5.27 by 100ms",
      "delay S3>S2 AppendEntries 5.27 by 1s",
    ]);
    expect(actionsOf(messageItems({ ...message, name: "" }))).toEqual([]);
  });
});

describe("clients", () => {
  const idle = {
    name: "Ann",
    member: 1,
    request: "",
    response: "",
    since: 0,
    serializable: false,
    paused: false,
  };
  const read = { request: ["read lunch", "read"], response: ["pizza", "OK"] };
  const swap = { request: ["if 17, make it 18", "if 17, then 18", "17 → 18", "swap"] };

  /** Returns the texts on the card of a client in a figure of `width` pixels with `count` clients. */
  function card(change: Pick<ClientState, "outcome"> & Partial<ClientState>, width = 856, count = 3): string {
    const client = { ...idle, ...change, watches: [] };
    const html = renderToString(
      <ClientNode client={client} index={0} ring={layOutRing([1], count, width, 400)} />,
    );
    return [...html.matchAll(/>([^<]+)</g)].map((match) => match[1]).join("|");
  }

  it("show a response beside its request", () => {
    expect(card({ outcome: "stale", latest: read })).toBe("Ann|stale|read lunch|pizza");
    expect(card({ outcome: "succeeded", latest: { ...swap, response: ["OK"] } })).toBe(
      "Ann|if 17, make it 18|OK",
    );
    expect(card({ outcome: "failed", latest: swap })).toBe("Ann|compare failed|if 17, make it 18");
    expect(card({ outcome: "failed", latest: { ...swap, response: ["it was 19"] } })).toContain("it was 19");
    expect(card({ outcome: "unknown", latest: swap })).toContain("no response");
    expect(card({ outcome: "failed", request: "txn", latest: swap })).toBe("Ann|waiting|if 17, make it 18");
  });

  it("choose shorter labels instead of truncating one", () => {
    expect(card({ outcome: "succeeded", latest: read }, 366)).toBe("Ann|OK|read|pizza");
    for (let width = 300; width < 1400; width += 7) {
      for (const count of [1, 3, 4]) {
        expect(card({ outcome: "stale", latest: read }, width, count)).not.toContain("…");
        expect(card({ outcome: "unknown", latest: swap }, width, count)).not.toContain("…");
      }
    }
  });
});

it("the logs have fewer columns for longer labels, and then short labels", () => {
  const entry = (label: string) => ({ index: 1, term: 1, label, shortLabel: "short", detail: "" });
  const layOut = (label: string, width: number) => {
    const { count, labelOf } = layOutColumns([entry(label)], width, 13);
    return [count, labelOf(entry(label))];
  };
  expect(layOut("x = 1", 856)).toEqual([7, "x = 1"]);
  expect(layOut("lunch = pizza", 856)).toEqual([5, "lunch = pizza"]);
  expect(layOut("lunch = pizza", 366)).toEqual([4, "short"]);
});

const withPastMessages: Frame = {
  ...frame,
  spaceTime: {
    from: now - 100 * ms,
    until: now,
    arrows: [
      {
        id: 1,
        kind: "entries",
        from: 3,
        to: 2,
        term: 5,
        sent: now - 50 * ms,
        arrived: now - 30 * ms,
        inFlight: false,
        label: "two entries",
        count: 2,
        positive: false,
      },
      {
        id: 2,
        kind: "heartbeat",
        from: 3,
        to: 5,
        term: 5,
        sent: now - 40 * ms,
        arrived: now - 35 * ms,
        inFlight: false,
        dropped: "S5 is down",
        label: "heartbeat",
        count: 0,
        positive: false,
      },
      {
        id: 4,
        kind: "heartbeat",
        from: 1,
        to: 5,
        term: 5,
        sent: now - 40 * ms,
        arrived: now - 35 * ms,
        inFlight: false,
        dropped: "the link is partitioned",
        lostInTransit: true,
        label: "heartbeat",
        count: 0,
        positive: false,
      },
      {
        id: 3,
        kind: "append-reply",
        from: 2,
        to: 3,
        term: 5,
        sent: now - 10 * ms,
        arrived: now + 10 * ms,
        inFlight: true,
        label: "agrees",
        count: 0,
        positive: true,
      },
    ],
    points: [{ time: now - 60 * ms, member: 5, kind: "fault", text: "S5 crashes" }],
  },
};

describe("space-time", () => {
  const lay = (f: Frame) => layOutSpaceTime(f, ["A"], 100 * ms, 660, 400);
  const tracks = (f: Frame) => renderToString(<SpaceTimeDiagram frame={f} layout={lay(f)} />);

  it("is a function of the frame", () =>
    expect(tracks(structuredClone(withPastMessages))).toBe(tracks(withPastMessages)));

  it("shows delivered, dropped and in-flight messages, and events", () => {
    const svg = tracks(withPastMessages);
    expect(count(svg, 'class="tip"')).toBe(1);
    expect(count(svg, 'class="lost-mark"')).toBe(2);
    expect(svg).toContain("append-reply in-flight");
    expect(svg).toContain("S5 crashes");
    expect(svg).not.toContain("NaN");
  });

  it("ends a message at a crashed recipient, or between tracks if the network dropped it", () => {
    const s = lay(withPastMessages);
    const ends = withPastMessages.spaceTime?.arrows
      .filter((a) => a.dropped)
      .map((a) => arrowPath(s, a)?.to.x ?? 0);
    const far = ends?.map((x) => Math.min(...[...s.members.values()].map((track) => Math.abs(track - x))));
    expect(ends?.[0]).toBe(s.members.get(5));
    expect(far?.[1]).toBeCloseTo(s.pitch / 2);
  });

  it("ignores events after the playhead", () => {
    const roles = [...(withPastMessages.tracks?.roles ?? [])];
    const later = { member: 2, from: now + 5 * ms, until: 0, role: "candidate" as const, term: 6 };
    const known = {
      ...withPastMessages,
      tracks: { ...(withPastMessages.tracks as NonNullable<Frame["tracks"]>), roles: [...roles, later] },
    };
    expect(tracks(known)).toBe(tracks(withPastMessages));
  });

  it("starts at the top while the run is shorter than the window", () => {
    const young = lay({ ...frame, time: 20 * ms });
    expect(timeToY(young, 0)).toBe(young.top);
    expect(timeToY(young, 20 * ms)).toBeLessThan(young.bottom);
    expect(timeTicks(young)).not.toEqual([]);
    expect(timeTicks(young).every((t) => t >= 0 && t <= 20 * ms)).toBe(true);
  });
});

describe("inspector", () => {
  it("labels changed variables", () => {
    const html = renderToString(
      <RaftState
        inspection={{
          member: 1,
          persistent: [{ name: "currentTerm", value: "4", changed: true }],
          volatile: [{ name: "commitIndex", value: "23" }],
          extra: [],
          peers: [{ id: 2, next: 25, match: 24, changed: true }],
          files: [],
        }}
        members={frame.members}
      />,
    );
    expect(count(html, ">changed<")).toBe(2);
    for (const text of ["Persistent state", "currentTerm", "nextIndex", "matchIndex", "25"])
      expect(html).toContain(text);
  });

  it("keeps page cache and disk apart", () => {
    const html = renderToString(
      <DiskView
        files={[{ name: "log", cached: 1200, durable: 1024, sectors: "ddcx", records: ["entry 1@1"] }]}
      />,
    );
    expect(html).toContain("4 sectors: 2 durable, 1 only in the page cache, 1 damaged");
    expect(html).toContain("a crash may lose 176 B");
    expect(count(html, "durable-sector")).toBe(2);
    expect(count(html, 'class="damage"')).toBe(1);
  });

  it("says when a lease expires, or that it waits for a leader", () => {
    const lease = { id: "1f", ttl: 60e9, remaining: 12.34e9, keys: ["lock"] };
    expect(renderToString(<Leases leases={[lease]} />)).toContain("12.34 s of 60 s");
    expect(renderToString(<Leases leases={[{ ...lease, remaining: -1 }]} />)).toContain("waits for a leader");
  });

  it("formats durations", () => {
    expect([1.234e9, 35.26e6, 350e3, -5].map(formatDuration)).toEqual([
      "1.23 s",
      "35.3 ms",
      "350 µs",
      "0 µs",
    ]);
  });
});

it("all kinds of members are drawn", () => {
  for (const kind of ["voter", "learner", "joining", "leaving", "outsider"] satisfies MemberKind[]) {
    expect(renderCluster(withS2({ kind }))).not.toContain("undefined");
  }
});
