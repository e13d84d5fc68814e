import type { ClientState, Entry } from "../engine/types";
import { type FigureFrame, type FigureMember, isolatedMembers, quorumSize } from "../shared/figure/frame";
import { millisecond } from "../shared/time";

/** The key of the counter that the front page's clients increment. */
export const counterKey = "number";

/** The front page's summary of the cluster's state: a bold opening followed by plain text. */
export interface Sentence {
  strong: string;
  rest: string;
}

/** Returns the leader with the highest term, ignoring the partitioned members in `isolatedIds`. */
export function connectedLeader(
  frame: FigureFrame,
  isolatedIds: readonly number[],
): FigureMember | undefined {
  const leaders = frame.members.filter((m) => m.role === "leader" && !isolatedIds.includes(m.id));
  return leaders.sort((a, b) => b.term - a.term)[0];
}

/**
 * Returns the candidates that can still win an election, highest term first. Such a candidate is not in
 * `isolatedIds`, and has a higher term than any reachable leader.
 */
export function viableCandidates(frame: FigureFrame, isolatedIds: readonly number[]): FigureMember[] {
  const leaderTerm = connectedLeader(frame, isolatedIds)?.term ?? 0;
  return frame.members
    .filter((m) => m.role === "candidate" && !isolatedIds.includes(m.id) && m.term > leaderTerm)
    .sort((a, b) => b.term - a.term);
}

/** An entry that an isolated leader could not replicate to a majority. */
export interface StrandedEntry {
  member: number;
  entry: Entry;
  /** Whether a later leader has overwritten this uncommitted log entry. */
  replaced: boolean;
}

/** Returns the last entry of an isolated leader, if it is uncommitted. */
function findStrandedEntry(frame: FigureFrame, isolated: readonly number[]): StrandedEntry | undefined {
  for (const m of frame.members) {
    const entry = m.log.at(-1);
    if (!isolated.includes(m.id) || m.role !== "leader" || !entry || entry.index <= m.commit) continue;
    return { member: m.id, entry, replaced: false };
  }
  return undefined;
}

/** Whether the visible tail of the log of `m` has an entry with this index and term. */
function hasEntry(m: FigureMember, { index, term }: Entry): boolean {
  return m.log.some((e) => e.index === index && e.term === term);
}

/** A compare-and-swap request by which a client of the front page's demo increments a shared counter. */
export interface Swap {
  expected: number;
  next: number;
}

/**
 * Extracts the expected and new values from the text of a compare-and-swap request. Returns undefined for
 * any other request.
 */
export function parseSwap(request: string): Swap | undefined {
  const found = /="?(\d+)"?\nthen put \S+ (\d+)/.exec(request);
  return found ? { expected: Number(found[1]), next: Number(found[2]) } : undefined;
}

/** A request that is pending for longer than this simulated time is labelled "no response". */
const overdueAfter = 60 * millisecond;

/**
 * Returns the label to draw next to `client` at the simulated time `now`: "no response", the counter value
 * that made its compare-and-swap fail, or "" if nothing went wrong.
 */
export function clientNote(client: ClientState, now: number, abbreviated = false): string {
  if (client.request !== "" && now - client.since > overdueAfter) return "no response";
  if (client.request === "" && client.outcome === "unknown") return "no response";
  const newer = client.outcome === "failed" ? /=(\d+)/.exec(client.response) : null;
  return newer ? `no: it is ${newer[1]}${abbreviated ? "" : " by now"}` : "";
}

/** How long a failed compare-and-swap stays in the status sentence, in simulated time. */
const failureNoticeTime = 30 * millisecond;

/**
 * An event that briefly freezes playback. From most to least important: a new leader, an overwritten entry,
 * a failed compare-and-swap, a commit.
 */
export type Milestone = "leader" | "replaced" | "failed" | "commit";

/** Follows the front page's simulated cluster, and describes its state in a sentence for the visitor. */
export class Narrator {
  /** The entry that an isolated leader could not commit, if any. */
  stranded: StrandedEntry | undefined;
  /** The member that was most recently isolated, 0 for none. */
  #lastIsolated = 0;
  #lostQuorum = false;
  #leader = 0;
  #term = 0;
  #commit = 0;
  #failures = -1;
  /** The client whose compare-and-swap failed last, and when. */
  #lastFailure = { name: "", at: Number.NEGATIVE_INFINITY };

  /**
   * Compares the simulation state `frame` with the previous state, and returns the most important change,
   * such as a new leader. Returns undefined if nothing notable happened.
   */
  observe(frame: FigureFrame): Milestone | undefined {
    const isolated = isolatedMembers(frame);
    const leader = connectedLeader(frame, isolated);
    const events: (Milestone | undefined)[] = [
      this.#detectNewLeader(leader),
      this.#trackStrandedEntry(frame, isolated),
      this.#detectFailedSwap(frame),
      this.#detectCommit(leader),
    ];
    if (isolated.length > 0) this.#lastIsolated = isolated.at(-1) ?? 0;
    if (frame.members.length - isolated.length < quorumSize(frame)) this.#lostQuorum = true;
    return events.find((t) => t !== undefined);
  }

  /** Returns "leader" if the ID or term of `leader` differs from that of the last leader seen. */
  #detectNewLeader(leader: FigureMember | undefined): Milestone | undefined {
    if (!leader || (leader.id === this.#leader && leader.term === this.#term)) return undefined;
    [this.#leader, this.#term] = [leader.id, leader.term];
    return "leader";
  }

  /** Tracks an isolated leader's uncommitted entry. Returns "replaced" when it is overwritten. */
  #trackStrandedEntry(frame: FigureFrame, isolated: readonly number[]): Milestone | undefined {
    const now = findStrandedEntry(frame, isolated);
    if (now) {
      this.stranded = now;
      return undefined;
    }
    const before = this.stranded;
    const member = frame.members.find((m) => m.id === before?.member);
    if (!before || !member || before.replaced || hasEntry(member, before.entry)) return undefined;
    this.stranded = { ...before, replaced: true };
    return "replaced";
  }

  /** Returns "failed" if more clients have a failed compare-and-swap than in the previous frame. */
  #detectFailedSwap(frame: FigureFrame): Milestone | undefined {
    const failed = frame.clients.filter((c) => c.outcome === "failed" && c.request === "");
    const more = this.#failures >= 0 && failed.length > this.#failures;
    this.#failures = failed.length;
    if (more) this.#lastFailure = { name: failed.at(-1)?.name ?? "", at: frame.time };
    return more ? "failed" : undefined;
  }

  /** Returns "commit" if the commit index of `leader` has advanced. */
  #detectCommit(leader: FigureMember | undefined): Milestone | undefined {
    const more = leader !== undefined && leader.commit > this.#commit;
    this.#commit = Math.max(this.#commit, leader?.commit ?? 0);
    if (more && this.stranded?.replaced) this.stranded = undefined;
    return more ? "commit" : undefined;
  }

  /** Describes the current state of the cluster. */
  describe(frame: FigureFrame): Sentence {
    const isolated = isolatedMembers(frame);
    const names = isolated.map((id) => `S${id}`).join(" and ");
    const connected = frame.members.length - isolated.length;
    const leader = connectedLeader(frame, isolated);
    const candidates = viableCandidates(frame, isolated);
    if (connected < quorumSize(frame)) {
      return {
        strong: "You have stopped them.",
        rest: `Only ${connected} of ${frame.members.length} are connected, and a change needs ${quorumSize(frame)}. Nothing is lost: reconnect one.`,
      };
    }
    if (!leader && candidates.length > 0) {
      return {
        strong: `${candidates.map((m) => m.name).join(" and ")} ${candidates.length > 1 ? "ask" : "asks"} for votes.`,
        rest: `${candidates.length > 1 ? "To lead, one" : "To lead, it"} needs ${spellNumber(quorumSize(frame)).toLowerCase()} of ${spellNumber(frame.members.length).toLowerCase()}.`,
      };
    }
    if (!leader) {
      return isolated.length > 0
        ? {
            strong: `${names} ${isolated.length > 1 ? "are" : "is"} isolated.`,
            rest: "The others no longer receive heartbeats.",
          }
        : {
            strong: "There is no leader yet.",
            rest: "The first member to time out asks the others for their votes.",
          };
    }
    if (isolated.length > 0) return this.#describePartitioned(leader, isolated, names, connected);
    return this.#describeConnected(leader, frame.time);
  }

  /** Describes a cluster that has a leader and a majority, although some members are isolated. */
  #describePartitioned(leader: FigureMember, isolated: number[], names: string, connected: number): Sentence {
    const alone = `${names} ${isolated.length > 1 ? "have" : "has"} no majority and can't write`;
    return this.stranded && isolated.includes(this.stranded.member)
      ? { strong: `${leader.name} leads now.`, rest: `${spellNumber(connected)} keep counting. ${alone}.` }
      : {
          strong: `${names} ${isolated.length > 1 ? "are" : "is"} isolated.`,
          rest: `The other ${spellNumber(connected).toLowerCase()} are a majority, and keep counting.`,
        };
  }

  /** Describes a cluster that has a leader and no isolated members, at the simulated time `now`. */
  #describeConnected(leader: FigureMember, now: number): Sentence {
    if (this.stranded?.replaced) {
      return {
        strong: `S${this.stranded.member} is back.`,
        rest: "Its last +1 was never committed, so the new leader's log overwrites it.",
      };
    }
    if (this.#lostQuorum) {
      return {
        strong: `${leader.name} leads.`,
        rest: `They continue from ${leader.value ?? 0}: nothing was lost.`,
      };
    }
    if (this.#lastIsolated && this.#lastIsolated !== leader.id) {
      return { strong: `S${this.#lastIsolated} is back.`, rest: `It follows ${leader.name} and catches up.` };
    }
    if (now - this.#lastFailure.at < failureNoticeTime) {
      return {
        strong: `Client ${this.#lastFailure.name}'s swap fails.`,
        rest: "The number has changed since it was read. Nothing is written, and the client retries.",
      };
    }
    return {
      strong: `${leader.name} leads.`,
      rest: "It adds one when a client asks, and the others copy it.",
    };
  }
}

/** Returns `n` as a capitalized English word ("None" to "Five"), or as digits if it is larger. */
function spellNumber(n: number): string {
  return ["None", "One", "Two", "Three", "Four", "Five"][n] ?? String(n);
}
