import type { OpOutcome } from "../../engine/types";

/**
 * The text of a request. A transaction gets one line per comparison and operation. Once its outcome is
 * known, the branch that was not taken is dimmed.
 */
export function Request({ text, outcome = "pending" }: { text: string; outcome?: OpOutcome }) {
  const [first, ...lines] = text.split("\n");
  if (lines.length === 0) return <>{first}</>;
  let part = "";
  return (
    <span class="txn">
      {lines.map((line, i) => {
        const [word = "", rest = ""] = split(line);
        if (word !== "and") part = word;
        const idle =
          (outcome === "succeeded" && part === "else") || (outcome === "failed" && part === "then");
        return (
          <span key={i} class={idle ? "idle" : undefined}>
            <b>{word}</b> <span>{rest}</span>
          </span>
        );
      })}
    </span>
  );
}

function split(line: string): [string, string] {
  const at = line.indexOf(" ");
  return [line.slice(0, at), line.slice(at + 1)];
}
