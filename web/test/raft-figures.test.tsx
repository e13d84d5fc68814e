import { renderToString } from "preact-render-to-string";
import { describe, expect, it } from "vitest";
import type { Message as Card } from "../src/engine/lesson";
import type { Member, Message } from "../src/engine/types";
import { Ring } from "../src/lessons/raft/ring";
import { Figure } from "../src/shared/figure/figure";
import { layOutFigure } from "../src/shared/figure/layout";
import { Logs } from "../src/shared/figure/logs";
import type { LogRow } from "../src/shared/figure/logs-layout";
import { laneBelow } from "../src/shared/figure/replication";
import { frame } from "./fixture";

describe("messages on the ring", () => {
  const draw = (change: Partial<Message>, onMessage?: () => void) => {
    const messages = [{ ...(frame.messages[0] as Message), lost: false, significant: true, ...change }];
    const props = { layout: layOutFigure(780, 580, 5), isolated: [], onMessage };
    return renderToString(<Figure frame={{ ...frame, messages }} {...props} />);
  };
  const entry = { index: 7, term: 2, label: "x=4", detail: "" };

  it.each<[Partial<Message>, RegExp]>([
    [{ kind: "entries", count: 3, entry }, /f-card entries t2.*>x = 4 \+2</],
    [{ kind: "vote-request", entry }, />vote request<.*>last entry 7, term 2</],
    [{ kind: "vote-reply", positive: true }, /f-card yes.*>vote</],
    [{ kind: "vote-reply", positive: false }, /f-card no.*>no vote</],
    [{ kind: "append-reply", positive: true }, /f-card yes.*>success</],
    [{ kind: "append-reply", positive: false }, /f-card no.*>rejected</],
    [{ kind: "heartbeat" }, /f-dot/],
  ])("%o says what it is", (change, want) => expect(draw(change)).toMatch(want));

  it("are buttons only if they can be acted on", () => {
    const vote = { kind: "vote-reply", positive: true, from: 2, to: 3 } as const;
    expect(draw(vote)).not.toContain('role="button"');
    expect(draw(vote, () => {})).toMatch(/role="button"[^>]*><title>vote, from S2 to S3/);
  });
});

describe("logs", () => {
  const log = [1, 2, 3, 4].map((index) => ({ index, term: 1 }));
  const peers = [{ id: 2, match: 1, next: 3 }];
  const leader: LogRow = { id: 1, name: "S1", role: "leader", term: 1, log, peers };

  /** Returns the HTML of a follower's row below the leader's, and that of its cells. */
  function follower(change: Partial<LogRow> = {}) {
    const rows: LogRow[] = [leader, { id: 2, name: "S2", role: "follower", term: 1, log, ...change }];
    const [, , row = ""] = renderToString(<Logs rows={rows} progress />).split('class="logs-row');
    const cells = row.split('class="logs-cell').slice(1);
    /** Returns the positions, from 1, of the cells whose HTML matches. */
    const cellsWith = (pattern: RegExp) => cells.flatMap((cell, i) => (pattern.test(cell) ? [i + 1] : []));
    return { row, cells, cellsWith };
  }
  const hasClass = (name: string) => new RegExp(`^[^"]* ${name}[ "]`);

  it("draws commitIndex at its entry, unless the member is down", () => {
    const { cellsWith } = follower({ commit: 2 });
    expect(cellsWith(/commitIndex 2</)).toEqual([2]);
    expect(cellsWith(/ committed"/)).toEqual([1, 2]);
    const down = follower({ commit: 2, role: "down" });
    expect(down.row).not.toContain("commitIndex");
    expect(down.cellsWith(/ committed"/)).toEqual([1, 2]);
  });

  it("draws the leader's matchIndex and nextIndex in the follower's row", () => {
    const { row, cellsWith } = follower();
    expect(row).toMatch(/"logs-match">1<.*"logs-next">3</);
    expect([cellsWith(hasClass("match")), cellsWith(hasClass("next"))]).toEqual([[1], [3]]);
  });

  it("tells apart what is on disk, what only seems so, and what is in memory", () => {
    const { row, cellsWith } = follower({ durable: 3, missing: 1 });
    expect(cellsWith(/logs-entry/)).toEqual([1, 2, 3, 4]);
    expect([cellsWith(hasClass("synced")), cellsWith(hasClass("missing"))]).toEqual([[1, 2], [3]]);
    expect(row).toContain("not really on disk");
    expect(follower({ durable: 3 }).row).not.toContain("not really on disk");
  });

  it("draws a snapshot in place of the entries that it covers", () => {
    const { row, cells, cellsWith } = follower({ snapshotIndex: 3, log: log.slice(3) });
    expect(cells).toHaveLength(2);
    expect(cellsWith(/>snapshot<.*up to 3</)).toEqual([1]);
    expect(row).toContain('data-span="3"');
    expect(follower().row).not.toContain("snapshot");
  });

  it("labels a member that is not in the configuration", () => {
    expect(follower({ kind: "outsider" }).row).toContain("not a member");
    expect(follower().row).not.toContain("not a member");
  });
});

it("the ring counts a candidate's own vote and the granted ones", () => {
  const peers = ["granted", "refused", ""].map((vote, i) => ({ id: i + 3, match: 0, next: 0, vote }));
  const members = frame.members.map((m): Member => (m.id === 2 ? { ...m, role: "candidate", peers } : m));
  const html = renderToString(
    <Ring frame={{ ...frame, members }} requests={[]} offers={[]} onMessage={() => {}} />,
  );
  // S4 is a candidate in the fixture, and has only its own vote.
  expect(html.match(/\d of \d votes/g)).toEqual(["2 of 5 votes", "1 of 5 votes"]);
});

describe("lanes", () => {
  let id = 0;
  const card = (from: number, to: number, state: Card["state"], rest: Partial<Card> = {}): Card => {
    return {
      id: ++id,
      from,
      to,
      state,
      title: "",
      fields: [],
      reply: false,
      accepted: false,
      entries: [],
      ...rest,
    };
  };
  const lanes = (...messages: Card[]) => [0, 1].map((gap) => laneBelow(gap, [1, 2, 3], messages));

  it("give each follower its own lane, on the side of its leader", () => {
    for (const [leader, ...followers] of [
      [1, 2, 3],
      [2, 1, 3],
      [3, 1, 2],
    ] as const) {
      const shown = lanes(...followers.map((to) => card(leader, to, "in flight")));
      expect(shown.map((l) => [l.request?.to, l.down])).toEqual(followers.map((to) => [to, to > leader]));
    }
  });

  it("show a reply with its request, and never with that of another leader", () => {
    const request = card(1, 3, "delivered");
    const reply = card(3, 1, "in flight", { reply: true });
    expect(lanes(request, card(2, 3, "lost"), reply)[1]).toEqual({ request, reply, down: true });
  });

  it("keep a held message in view while its retries are delivered", () => {
    const held = card(1, 2, "held");
    expect(lanes(held, card(1, 2, "delivered"))[0]?.request).toBe(held);
  });
});
