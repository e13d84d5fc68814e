// The text of the sheet: Figure 2 of the Raft paper, as one member would say it.
import type { Rule } from "../engine/rule";
import { rules } from "../lessons/texts";

/** A numbered sentence. If it ends in a blank, it has the name of that rule, and of the core lesson that leads to it. */
interface Line {
  text: string;
  name?: string;
  lesson?: string;
  /** What each variable means, and all else that the answer needs and the core lessons do not teach. */
  about?: string;
  hint?: string;
}

const sections: { title: string; about: string; lines: Line[] }[] = [
  {
    title: "RequestVote",
    about: "a candidate asks for my vote",
    lines: [
      { text: "Refuse a request from an earlier term." },
      {
        text: "Adopt its term, and forget my vote, if",
        name: "forget-vote",
        lesson: "03-two-crowns",
        about:
          "Every request carries its sender’s term, `request.term`. It may be later than `my.term`, or the same.",
        hint: "How long must a vote last? What could happen if I forgot it within one term?",
      },
      {
        text: "I am free to vote if",
        name: "free-to-vote",
        lesson: "03-two-crowns",
        about:
          "`my.vote` is the member that has my vote in this term, or `none`. The same `candidate` may ask again, if my reply was lost.",
        hint: "There are two cases in which a yes does not give a second member my vote.",
      },
      {
        text: "Then grant the vote if",
        name: "up-to-date",
        lesson: "06-wrong-winner",
        about:
          "An entry’s number is its **index**. The candidate’s last entry has `candidate.lastTerm` and `candidate.lastIndex`, and mine has `my.lastTerm` and `my.lastIndex`.",
        hint: "The candidate’s log must be at least as up to date as mine. One of the two numbers decides first.",
      },
    ],
  },
  {
    title: "AppendEntries",
    about: "the leader sends me entries",
    lines: [
      { text: "Refuse an earlier term, or if I lack entry prevLogIndex." },
      {
        text: "That entry matches if",
        name: "consistent",
        lesson: "07-leftover",
        about:
          "The leader’s entry just before the new ones has the term `prevLogTerm`. My entry with that number has `existing.term`.",
        hint: "When are two entries with the same number the same entry? At the start of the log, both terms are 0.",
      },
      {
        text: "Delete an entry, and all after it, if",
        name: "truncate",
        lesson: "07-leftover",
        about:
          "My entry, of `existing.term`, has the same number as one in the message, of `incoming.term`. A message can arrive late or twice, after I have said “got it” for newer entries.",
        hint: "A leftover must go. But what would I lose if I deleted an entry that is the leader’s own?",
      },
      {
        text: "Add new entries; say “got it” up to",
        name: "acknowledge",
        lesson: "07-leftover",
        about:
          "The leader counts me as a copy of all entries up to the number that I give. Its message ends at `lastNewIndex`, which is `prevLogIndex` + `len(entries)`. My log ends at `my.lastIndex`, maybe later, with leftovers.",
        hint: "One match vouches for the log up to there. What do I know about my entries beyond the end of the message?",
      },
      {
        text: "Raise my commitIndex to",
        name: "follower-commit",
        lesson: "07-leftover",
        about:
          "Only the leader counts copies, so it sends its commitIndex as `leaderCommit`. That may lie before or beyond the end of the message, `lastNewIndex`, which is `prevLogIndex` + `len(entries)`. After that end, up to `my.lastIndex`, I may have leftovers.",
        hint: "An entry must be committed, and I must know that mine is the leader’s. `min(a, b)` is the smaller of two numbers.",
      },
    ],
  },
  {
    title: "Candidates and leaders",
    about: "I win an election, and commit",
    lines: [
      {
        text: "Count a vote for me if",
        name: "count-vote",
        lesson: "03-two-crowns",
        about:
          "A yes was given in `reply.term`, and I am a candidate in `my.term`. It can arrive an election late, or twice: `alreadyCounted` is true if I have this member’s vote.",
        hint: "A vote is for one term, and a quorum consists of different members. My own vote is counted by this rule too.",
      },
      {
        text: "I have a quorum if",
        name: "quorum",
        lesson: "02-lost-write",
        about:
          "Of all `members`, `votes` have voted for me, or have a copy of an entry. Both numbers include me. A cluster can have any size.",
        hint: "Any two quorums must share a member, also in a cluster of four.",
      },
      {
        text: "With a quorum, commit if",
        name: "leader-commit",
        lesson: "08-still-lost",
        about: "A quorum has an entry that was written in `entry.term`. I lead `my.term`.",
        hint: "Can a later leader still overwrite the entry?",
      },
    ],
  },
];

/** A line that ends in a blank. */
export type Blank = Required<Line> & Rule & { number: number };

const lines = sections.flatMap((section) => section.lines);

export const blanks = rules.map((rule): Blank => {
  const number = lines.findIndex((line) => line.name === rule.name) + 1;
  return { ...(lines[number - 1] as Required<Line>), ...rule, number };
});

export const sheet = sections.map((section) => ({
  ...section,
  lines: section.lines.map((line) => ({ ...line, number: lines.indexOf(line) + 1 })),
}));
