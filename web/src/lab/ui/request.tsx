import type { OpOutcome } from "../../engine/types";

/**
 * A request in words. Of a transaction, each condition and each step has a line. Once its outcome is known, the
 * steps that were not taken are paler.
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
        const idle = (outcome === "answered" && part === "else") || (outcome === "failed" && part === "then");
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
