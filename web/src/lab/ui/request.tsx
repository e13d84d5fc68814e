import type { OpOutcome } from "../../engine/display";

/**
 * The text of a request. A transaction gets one line per comparison and operation. Once its outcome is
 * known, the branch that was not taken is dimmed.
 */
export function RequestText({ text, outcome = "pending" }: { text: string; outcome?: OpOutcome }) {
  const [first, ...lines] = text.split("\n");
  if (lines.length === 0) return <>{first}</>;
  let clause = "";
  return (
    <span class="txn">
      {lines.map((line, i) => {
        const [word = "", rest = ""] = splitFirstWord(line);
        if (word !== "and") clause = word;
        const skipped =
          (outcome === "succeeded" && clause === "else") || (outcome === "failed" && clause === "then");
        return (
          <span key={i} class={skipped ? "idle" : undefined}>
            <b>{word}</b> <span>{rest}</span>
          </span>
        );
      })}
    </span>
  );
}

/** Returns the text before and after the first space of `line`, which must contain one. */
function splitFirstWord(line: string): [string, string] {
  const at = line.indexOf(" ");
  return [line.slice(0, at), line.slice(at + 1)];
}
