import type { OpOutcome } from "../../engine/display";
import type { Frame, Op } from "../../engine/types";

/** The fallback text for an operation that has no response text. */
const outcomeTexts: Record<OpOutcome, string> = {
  pending: "waiting for a response",
  succeeded: "done",
  stale: "stale",
  failed: "not done: a comparison failed",
  refused: "refused: it did not happen",
  unknown: "unknown: no response arrived. It may have happened, or may still happen.",
};

/**
 * Returns the response text of the client operation `op`, or a generic text for its outcome if it has none.
 */
export function describeOutcome(op: Pick<Op, "outcome" | "response">): string {
  return op.response || outcomeTexts[op.outcome];
}

/** The client that sends the commands of the console unless another one is chosen. */
export const defaultClient = "you";

/** The maximum number of operations that the console lists for a client. */
const maxOps = 100;

/** Returns the latest operations that `client` issued up to the playback position, oldest first. */
export function clientOps(frame: Frame, client: string): Op[] {
  if (client === defaultClient) return frame.console;
  return (frame.tracks?.ops ?? [])
    .filter((op) => op.client === client && op.call <= frame.time)
    .slice(-maxOps)
    .map((op) => (op.return > frame.time ? { ...op, outcome: "pending", response: "", return: 0 } : op));
}

/** Returns the names of the clients that can send console commands, starting with defaultClient. */
export function clientNames(frame: Frame): string[] {
  const others = (frame.tracks?.clients ?? []).filter((name) => name !== defaultClient);
  return [defaultClient, ...others];
}

/** Returns the name for a client that the user adds in the console: "you2", "you3" and so on. */
export function nextClientName(frame: Frame): string {
  const taken = new Set(clientNames(frame));
  for (let n = 2; ; n++) if (!taken.has(`${defaultClient}${n}`)) return `${defaultClient}${n}`;
}

/** Returns `scenario` with an added client `name`, which has no workload and only sends typed commands. */
export function withClient(scenario: string, name: string): string {
  const lines = scenario.split("\n");
  const statement = `client ${name} manual`;
  const at = lines.findIndex((line) => /^(at|run|expect)\s/.test(line));
  lines.splice(at < 0 ? lines.length : at, 0, statement);
  return lines.join("\n");
}
