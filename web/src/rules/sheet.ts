// The text of the sheet: Figure 2 of the Raft paper, as one member would say it.
import type { Rule } from "../engine/rule";
import { rules } from "../lessons/texts";

/** A numbered sentence. If it ends in a blank, it has the name of that rule, and of the lesson that teaches it. */
interface Line {
  text: string;
  name?: string;
  lesson?: string;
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
        hint: "This applies to every request, also to one from the leader of my own term. How long must a vote last?",
      },
      {
        text: "I am free to vote if",
        name: "free-to-vote",
        lesson: "03-two-crowns",
        hint: "`my.vote` is a member, or `none`. A candidate may ask twice, if my first reply was lost.",
      },
      {
        text: "Then grant the vote if",
        name: "up-to-date",
        lesson: "06-wrong-winner",
        hint: "The candidate’s log must be at least as up to date as mine. One of the two numbers decides first.",
      },
    ],
  },
  {
    title: "AppendEntries",
    about: "the leader sends me entries",
    lines: [
      { text: "Refuse an earlier term, or if I have no entry at prevLogIndex." },
      {
        text: "That entry matches if",
        name: "consistent",
        lesson: "07-leftover",
        hint: "`existing.term` is the term of my entry at prevLogIndex. At the start of the log, both terms are 0.",
      },
      {
        text: "Truncate at an entry if",
        name: "truncate",
        lesson: "07-leftover",
        hint: "I already have an entry at the index of an incoming one. The message may be a late copy of an old one.",
      },
      {
        text: "Append; confirm up to",
        name: "acknowledge",
        lesson: "13-bookkeeping",
        hint: "`lastNewIndex` is where the message ends. My log can go on beyond it. What do I know about that part?",
      },
      {
        text: "Raise my commitIndex to",
        name: "follower-commit",
        lesson: "13-bookkeeping",
        hint: "An entry must be committed, and I must know that mine is the leader’s. commitIndex never falls or passes my log.",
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
        hint: "The network can delay a reply until my next election, and can deliver it twice. My own vote counts too.",
      },
      {
        text: "I have a quorum if",
        name: "quorum",
        lesson: "02-lost-write",
        hint: "Any two quorums must share a member, also in a cluster of four. `votes` also counts copies of an entry.",
      },
      {
        text: "With a quorum, commit if",
        name: "leader-commit",
        lesson: "08-still-lost",
        hint: "The entry is the last one that a quorum has stored. Can a later leader still overwrite it?",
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
