import type { ClientState } from "../engine/types";
import { millisecond } from "../shared/time";

/** How long a client waits until the figure says so. */
const patience = 100 * millisecond;

/** The words at a client about its last request, and their colour; undefined for none. */
export function answerOf(client: ClientState, now: number): { text: string; kind: string } | undefined {
  if (client.paused) return { text: "paused", kind: "warn" };
  if (client.request !== "") {
    return now - client.since > patience ? { text: "no answer", kind: "warn" } : undefined;
  }
  switch (client.outcome) {
    case "pending":
      return undefined;
    case "unknown":
      return { text: "no answer", kind: "warn" };
    case "refused":
      return { text: "refused", kind: "bad" };
    case "failed":
      return { text: `no${spaced(client.answer).replace("FAILURE", "")}`, kind: "bad" };
    case "answered":
      if (client.answer.startsWith("lease")) return undefined; // it only keeps what it has
      return { text: spaced(client.answer).replace(/^SUCCESS.*/, "OK"), kind: "good" };
  }
}

/** An answer without its revision, as it is written in texts. */
function spaced(answer: string): string {
  return answer.replace(/ \(revision \d+\)$/, "").replace(/=/g, " = ");
}
