import type { OpOutcome } from "../../engine/display";
import type { Tone } from "../../engine/play";
import { ClientCard, cardHeight } from "../../shared/figure/client";
import { ClientLine } from "../../shared/figure/figure";
import type { Client } from "./client-state";
import { openMenu } from "./context-menu";
import type { Ring } from "./ring-layout";

/** What a client says about its last operation: the tone of its card, and a long and a short caption. */
const outcomeLabels: Record<OpOutcome, [tone: Tone, long: string, short: string]> = {
  pending: ["request", "", ""],
  succeeded: ["yes", "OK", "OK"],
  stale: ["vote", "stale", "stale"],
  failed: ["vote", "compare failed", "failed"],
  refused: ["no", "refused", "refused"],
  unknown: ["no", "outcome unknown", "unknown"],
};

/** The client with the given index beside the ring, with its pending request or its last response. */
export function ClientNode({ client, index, ring }: { client: Client; index: number; ring: Ring }) {
  const { name, request, response, outcome, paused, watches } = client;
  const box = ring.clients[index];
  if (!box) return null;

  const size = ring.compact ? 12 : 13.5 * ring.scale;
  const state = paused ? "paused" : request && "waiting";
  const [tone, long, short] = state ? (["request", state, state] as const) : outcomeLabels[outcome];
  const [text = ""] = (request || (response === long ? "" : response)).split("\n");
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users reach a client in the Members panel.
    <g class={`client ${state || outcome}`} onClick={(event) => openMenu({ kind: "client", name }, event)}>
      {watches.map((w) => (
        <ClientLine key={w.span} layout={ring} client={index} member={w.member} kind="watch-line" />
      ))}
      {(request || outcome === "stale") && <ClientLine layout={ring} client={index} member={client.member} />}
      <ClientCard
        box={box}
        name={name}
        caption={box.width > 12 * size ? long : short}
        tone={tone}
        requests={box.height >= cardHeight(1, size, false) ? [{ text, response: "", tone }] : []}
        size={size}
      />
    </g>
  );
}
