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
        text: "Adopt its term and forget my vote if",
        name: "forget-vote",
        lesson: "03-two-crowns",
        about:
          "Every request carries its sender’s term, `request.term`. It’s either later than `my.term` or the same.",
        hint: "How long must a vote last? What could happen if I forgot it within one term?",
      },
      {
        text: "I am free to vote if",
        name: "free-to-vote",
        lesson: "03-two-crowns",
        about:
          "`my.vote` is the member I voted for in this term, or `none`. The same `candidate` might ask again if my reply was lost.",
        hint: "In which two cases can I say yes without voting for a second member?",
      },
      {
        text: "Then grant the vote if",
        name: "up-to-date",
        lesson: "06-wrong-winner",
        about:
          "An entry’s number is its **index**. The candidate’s last entry has `candidate.lastTerm` and `candidate.lastIndex`, and mine has `my.lastTerm` and `my.lastIndex`.",
        hint: "The candidate’s log must be at least as up to date as mine. Which of the two numbers matters more?",
      },
    ],
  },
  {
    title: "AppendEntries",
    about: "the leader sends me entries",
    lines: [
      { text: "Refuse if its term is old or I lack entry prevLogIndex." },
      {
        text: "That entry matches if",
        name: "consistent",
        lesson: "07-leftover",
        about:
          "`prevLogTerm` is the term of the leader’s entry just before the new ones. `existing.term` is the term of my entry with the same number.",
        hint: "When are two entries with the same number the same entry? At the start of the log, both terms are 0.",
      },
      {
        text: "Delete an entry and all after it if",
        name: "truncate",
        lesson: "07-leftover",
        about:
          "My entry (`existing.term`) has the same number as one in the message (`incoming.term`). A message can arrive late or twice, even after I’ve said “got it” for newer entries.",
        hint: "A leftover must go. But what would I lose by deleting an entry that matches the leader’s?",
      },
      {
        text: "Add new entries; say “got it” up to",
        name: "acknowledge",
        lesson: "07-leftover",
        about:
          "The leader assumes I have all its entries up to the number I report. Its message ends at `lastNewIndex`, which is `prevLogIndex` + `len(entries)`. My log ends at `my.lastIndex`, which might be later if I have leftovers.",
        hint: "If one entry matches, so does everything before it. What do I know about my entries beyond the end of the message?",
      },
      {
        text: "Raise my commitIndex to",
        name: "follower-commit",
        lesson: "07-leftover",
        about:
          "Only the leader counts copies, so it sends its commitIndex as `leaderCommit`. This can be lower or higher than `lastNewIndex`, where the message ends (`prevLogIndex` + `len(entries)`). From there up to `my.lastIndex`, I might have leftovers.",
        hint: "The entry must be committed, and I must know that my copy matches the leader’s. `min(a, b)` is the smaller of two numbers.",
      },
    ],
  },
  {
    title: "Candidates and leaders",
    about: "I win an election and commit",
    lines: [
      {
        text: "Count a vote for me if",
        name: "count-vote",
        lesson: "03-two-crowns",
        about:
          "I’m a candidate in `my.term`, and a member said yes in `reply.term`. A yes can arrive twice or an election late. `alreadyCounted` is true if I already have this member’s vote.",
        hint: "A vote is only good for one term, and no member can count twice. This rule applies to my own vote too.",
      },
      {
        text: "I have a quorum if",
        name: "quorum",
        lesson: "02-lost-write",
        about:
          "`members` is the cluster’s size, which can be anything. `votes` is how many voted for me or have a copy of an entry. Both numbers include me.",
        hint: "Any two quorums must share a member, even in a cluster of four.",
      },
      {
        text: "With a quorum, commit if",
        name: "leader-commit",
        lesson: "08-still-lost",
        about: "A quorum has stored an entry written in `entry.term`. I’m the leader of `my.term`.",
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
