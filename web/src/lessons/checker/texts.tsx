import { Tabs } from "../frame";
import { LecturerNotes } from "../lecturer";

/** The text of each history in examples/histories/puzzles. */
export const texts = [
  {
    title: "At the same time",
    about:
      "A bar runs from a request to its response. The store acts at one moment in between. Drag the dots to show when.",
    hint: "Bob asked later. Does he have to go second?",
    moral: "Where bars overlap, either one may go first.",
  },
  {
    title: "Old news",
    about: "Ann gets her OK and tells Bob to look. He reads pizza.",
    hint: "How early can Bob’s dot go?",
    moral: "Ann got her OK before Bob even asked, so he should see sushi.",
  },
  {
    title: "There and back",
    about: "Ann’s write is slow. Meanwhile, Bob asks twice.",
    hint: "Try Ann’s dot before, between, and after Bob’s.",
    moral: "Either response alone is fine. But once Bob sees sushi, pizza can’t return.",
  },
  {
    title: "The last word",
    about: "Bob writes tacos and gets the last OK. Then he reads sushi.",
    hint: "The two writes overlap.",
    moral: "The last OK doesn’t always belong to the last write.",
  },
  {
    title: "No response",
    about: "Ann hears nothing and gives up. Only then does Bob ask, twice.",
    hint: "Ann has stopped waiting. Has her request stopped?",
    moral: "A timeout ends the waiting, not the write. It may land later, or never.",
  },
  {
    title: "Two winners",
    about: "Both use compare-and-swap, and both are told OK.",
    hint: "What does the second compare find?",
    moral: "Whoever goes second finds no pizza, so that compare should fail.",
  },
];

const notes = Object.entries({
  "Ask first": "After Ann has sent her write, Bob asks and gets the old value. Is the store wrong?",
  "Likely answers": "Yes, because she went first. But that only counts once she has received her OK.",
  Say: "It takes just one order that fits to prove a history correct. To prove it wrong, a checker has to rule out every order.",
}).map(([label, text]) => ({ label, text: [{ text }] }));

const command = `cd examples/histories/puzzles
castaway check --checker porcupine \\
  --model cas-register --initial pizza \\
  2-stale-read.jsonl`;

/** The standard terms, what the guarantee costs, and how to check a history. */
export function Names() {
  const panels = {
    Names: (
      <>
        <p>
          The bars are a <b>history</b>, and your dots are <b>linearization points</b>. If they can explain
          every response, the history is <b>linearizable</b>: the store’s servers acted as one.
        </p>
        <p>
          “Old news” was a <b>stale read</b>. Castaway solves this puzzle for every run.
        </p>
        <LecturerNotes text={{ notes }} />
      </>
    ),
    Price: (
      <>
        <p>
          Before answering, a server must hear from a majority. That takes time (the trade-off called{" "}
          <b>PACELC</b>), and a server that’s cut off can’t answer at all (<b>CAP</b>).
        </p>
        <p>
          etcd pays that price, except for <b>serializable</b> reads, which may be stale.{" "}
          <b>Sequential consistency</b> allows “Old news” too, since it keeps only each person’s order.
        </p>
      </>
    ),
    Command: (
      <>
        <p>In a clone of Castaway, check “Old news”:</p>
        <pre>{command}</pre>
        <p>
          It reports that the history <samp>is not linearizable</samp>.
        </p>
      </>
    ),
  };
  return <Tabs panels={panels} />;
}
