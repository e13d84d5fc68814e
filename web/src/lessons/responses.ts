import type { ClientState } from "../engine/types";
import { millisecond } from "../shared/time";

/** A request that is pending for longer than this simulated time is labelled "no response". */
const overdueAfter = 100 * millisecond;

/**
 * Returns the text and CSS class of the status label next to `client`, such as "no response" or "refused",
 * at the simulated time `now`. Returns undefined if there is nothing to show.
 */
export function responseLabel(client: ClientState, now: number): { text: string; kind: string } | undefined {
  if (client.paused) return { text: "paused", kind: "warn" };
  if (client.request !== "") {
    return now - client.since > overdueAfter ? { text: "no response", kind: "warn" } : undefined;
  }
  switch (client.outcome) {
    case "pending":
      return undefined;
    case "unknown":
      return { text: "no response", kind: "warn" };
    case "refused":
      return { text: "refused", kind: "bad" };
    case "failed":
      return { text: `no${formatResponse(client.response).replace("FAILURE", "")}`, kind: "bad" };
    case "succeeded":
      if (client.response.startsWith("lease")) return undefined; // keep-alives are not worth a label
      return { text: formatResponse(client.response).replace(/^SUCCESS.*/, "OK"), kind: "good" };
  }
}

/** Formats a response as the lesson texts do: without the revision, and with spaces around "=". */
function formatResponse(response: string): string {
  return response.replace(/ \(revision \d+\)$/, "").replace(/=/g, " = ");
}
