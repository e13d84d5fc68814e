import type { Frame, Op, OpOutcome } from "../../engine/types";

/** The fallback text for an operation that has no response text. */
const wordless: Record<OpOutcome, string> = {
  pending: "waiting for an answer",
  succeeded: "done",
  failed: "not done: a comparison failed",
  refused: "refused: it did not happen",
  unknown: "unknown: no answer came. It may have happened, or may still happen.",
};

/** Describes how an operation ended. */
export function answer(op: Pick<Op, "outcome" | "response">): string {
  return op.response || wordless[op.outcome];
}

/** The client that sends the commands of the console unless another one is chosen. */
export const you = "you";

/** The maximum number of operations that are listed. */
const most = 100;

/** The operations of a client up to the playhead, oldest first. */
export function exchanges(frame: Frame, client: string): Op[] {
  if (client === you) return frame.console;
  return (frame.tracks?.ops ?? [])
    .filter((op) => op.client === client && op.call <= frame.time)
    .slice(-most)
    .map((op) => (op.return > frame.time ? { ...op, outcome: "pending", response: "", return: 0 } : op));
}

/** The clients that can send commands, "you" first. */
export function speakers(frame: Frame): string[] {
  const others = (frame.tracks?.clients ?? []).filter((name) => name !== you);
  return [you, ...others];
}

/** The name for a new client: you2, you3, … */
export function nextName(frame: Frame): string {
  const taken = new Set(speakers(frame));
  for (let n = 2; ; n++) if (!taken.has(`${you}${n}`)) return `${you}${n}`;
}

/** Adds a manual client, which has no workload, to a scenario. */
export function withClient(scenario: string, name: string): string {
  const lines = scenario.split("\n");
  const statement = `client ${name} manual`;
  const at = lines.findIndex((line) => /^(at|run|expect)\s/.test(line));
  lines.splice(at < 0 ? lines.length : at, 0, statement);
  return lines.join("\n");
}
