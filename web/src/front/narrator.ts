import type { ClientState, Entry } from "../engine/types";
import type { Shown, ShownMember } from "../shared/figure/frame";
import { millisecond } from "../shared/time";

/** The key of the number that the members agree on. */
export const key = "number";

/** A sentence whose beginning is set in bold. */
export interface Sentence {
  strong: string;
  rest: string;
}

/** Returns the IDs of the members that are isolated from all others. */
export function isolated(frame: Shown): number[] {
  const others = frame.members.length - 1;
  return frame.members
    .map((m) => m.id)
    .filter((id) => frame.blockedLinks.filter((c) => c.from === id).length === others);
}

/** Returns the connected leader with the highest term. */
export function leaderOf(frame: Shown, off: readonly number[]): ShownMember | undefined {
  const leaders = frame.members.filter((m) => m.role === "leader" && !off.includes(m.id));
  return leaders.sort((a, b) => b.term - a.term)[0];
}

/** Returns the candidates that can still win, highest term first. */
export function candidates(frame: Shown, off: readonly number[]): ShownMember[] {
  const led = leaderOf(frame, off)?.term ?? 0;
  return frame.members
    .filter((m) => m.role === "candidate" && !off.includes(m.id) && m.term > led)
    .sort((a, b) => b.term - a.term);
}

/** An entry that an isolated leader could not replicate to a majority. */
export interface Lonely {
  member: number;
  entry: Entry;
  /** Whether another leader's entry has replaced it. */
  replaced: boolean;
}

/** Returns the last entry of an isolated leader, if it is uncommitted. */
export function lonelyEntry(frame: Shown, off: readonly number[]): Lonely | undefined {
  for (const m of frame.members) {
    const entry = m.log.at(-1);
    if (!off.includes(m.id) || m.role !== "leader" || !entry || entry.index <= m.commit) continue;
    return { member: m.id, entry, replaced: false };
  }
  return undefined;
}

function has(m: ShownMember, { index, term }: Entry): boolean {
  return m.log.some((e) => e.index === index && e.term === term);
}

/** A client's compare-and-swap on the counter. */
export interface Swap {
  is: number;
  becomes: number;
}

/** Parses a compare-and-swap from the engine's description of a request. */
export function swapOf(request: string): Swap | undefined {
  const found = /="?(\d+)"?\nthen put \S+ (\d+)/.exec(request);
  return found ? { is: Number(found[1]), becomes: Number(found[2]) } : undefined;
}

/** A request that is pending for longer than this simulated time is labelled "no response". */
const patience = 60 * millisecond;

/** Returns a note if a client's last request failed or is overdue, and "" otherwise. */
export function clientNote(client: ClientState, now: number, short = false): string {
  if (client.request !== "" && now - client.since > patience) return "no answer";
  if (client.request === "" && client.outcome === "unknown") return "no answer";
  const newer = client.outcome === "failed" ? /=(\d+)/.exec(client.response) : null;
  return newer ? `no: it is ${newer[1]}${short ? "" : " by now"}` : "";
}

/** How long a failed compare-and-swap stays in the status sentence, in simulated time. */
const attention = 30 * millisecond;

/** A change between two frames that briefly holds playback, from most to least important. */
export type Turn = "leader" | "replaced" | "failed" | "commit";

/** Observes a run and summarizes its state in a sentence. */
export class Story {
  lonely: Lonely | undefined;
  /** The member that was most recently isolated, 0 for none. */
  #back = 0;
  #stopped = false;
  #leader = 0;
  #term = 0;
  #commit = 0;
  #failures = -1;
  /** The client whose compare-and-swap failed last, and when. */
  #refused = { name: "", at: Number.NEGATIVE_INFINITY };

  /** Processes the next frame and returns its most important key event, if any. */
  hear(frame: Shown): Turn | undefined {
    const off = isolated(frame);
    const leader = leaderOf(frame, off);
    const turns: (Turn | undefined)[] = [
      this.#newLeader(leader),
      this.#followEntry(frame, off),
      this.#countFailures(frame),
      this.#countCommits(leader),
    ];
    if (off.length > 0) this.#back = off.at(-1) ?? 0;
    if (frame.members.length - off.length < majority(frame)) this.#stopped = true;
    return turns.find((t) => t !== undefined);
  }

  #newLeader(leader: ShownMember | undefined): Turn | undefined {
    if (!leader || (leader.id === this.#leader && leader.term === this.#term)) return undefined;
    [this.#leader, this.#term] = [leader.id, leader.term];
    return "leader";
  }

  #followEntry(frame: Shown, off: readonly number[]): Turn | undefined {
    const now = lonelyEntry(frame, off);
    if (now) {
      this.lonely = now;
      return undefined;
    }
    const before = this.lonely;
    const member = frame.members.find((m) => m.id === before?.member);
    if (!before || !member || before.replaced || has(member, before.entry)) return undefined;
    this.lonely = { ...before, replaced: true };
    return "replaced";
  }

  #countFailures(frame: Shown): Turn | undefined {
    const refused = frame.clients.filter((c) => c.outcome === "failed" && c.request === "");
    const more = this.#failures >= 0 && refused.length > this.#failures;
    this.#failures = refused.length;
    if (more) this.#refused = { name: refused.at(-1)?.name ?? "", at: frame.time };
    return more ? "failed" : undefined;
  }

  #countCommits(leader: ShownMember | undefined): Turn | undefined {
    const more = leader !== undefined && leader.commit > this.#commit;
    this.#commit = Math.max(this.#commit, leader?.commit ?? 0);
    if (more && this.lonely?.replaced) this.lonely = undefined;
    return more ? "commit" : undefined;
  }

  /** Describes the current state of the cluster. */
  sentence(frame: Shown): Sentence {
    const off = isolated(frame);
    const names = off.map((id) => `S${id}`).join(" and ");
    const connected = frame.members.length - off.length;
    const leader = leaderOf(frame, off);
    const asking = candidates(frame, off);
    if (connected < majority(frame)) {
      return {
        strong: "You have stopped them.",
        rest: `Only ${connected} of ${frame.members.length} are connected, and a change needs ${majority(frame)}. Nothing is lost: reconnect one.`,
      };
    }
    if (!leader && asking.length > 0) {
      return {
        strong: `${asking.map((m) => m.name).join(" and ")} ${asking.length > 1 ? "ask" : "asks"} for votes.`,
        rest: `${asking.length > 1 ? "To lead, one" : "To lead, it"} needs ${word(majority(frame)).toLowerCase()} of ${word(frame.members.length).toLowerCase()}.`,
      };
    }
    if (!leader) {
      return off.length > 0
        ? {
            strong: `${names} ${off.length > 1 ? "are" : "is"} cut off.`,
            rest: "The others hear no leader any more.",
          }
        : {
            strong: "Nobody leads yet.",
            rest: "The first to lose patience asks the others for their votes.",
          };
    }
    if (off.length > 0) return this.#withSomeOff(leader, off, names, connected);
    return this.#withAll(leader, frame.time);
  }

  #withSomeOff(leader: ShownMember, off: number[], names: string, connected: number): Sentence {
    const alone = `${names} ${off.length > 1 ? "have" : "has"} no majority and can't write`;
    return this.lonely && off.includes(this.lonely.member)
      ? { strong: `${leader.name} leads now.`, rest: `${word(connected)} go on counting. ${alone}.` }
      : {
          strong: `${names} ${off.length > 1 ? "are" : "is"} cut off.`,
          rest: `The other ${word(connected).toLowerCase()} are a majority, and go on counting.`,
        };
  }

  #withAll(leader: ShownMember, now: number): Sentence {
    if (this.lonely?.replaced) {
      return {
        strong: `S${this.lonely.member} is back.`,
        rest: "Nobody had confirmed its last +1. It is gone, and the log of the others takes its place.",
      };
    }
    if (this.#stopped) {
      return {
        strong: `${leader.name} leads.`,
        rest: `They go on from ${leader.value ?? 0}: nothing was lost.`,
      };
    }
    if (this.#back && this.#back !== leader.id) {
      return { strong: `S${this.#back} is back.`, rest: `It follows ${leader.name} and catches up.` };
    }
    if (now - this.#refused.at < attention) {
      return {
        strong: `Client ${this.#refused.name} is refused.`,
        rest: "The number has changed since it looked. So nothing is written, and it looks again.",
      };
    }
    return {
      strong: `${leader.name} leads.`,
      rest: "It adds one when a client asks, and the others copy it.",
    };
  }
}

export function majority(frame: Shown): number {
  return Math.floor(frame.members.length / 2) + 1;
}

function word(n: number): string {
  return ["None", "One", "Two", "Three", "Four", "Five"][n] ?? String(n);
}
