import type { OpOutcome } from "../../engine/display";
import type { Tone } from "../../engine/play";
import { ClientLine } from "../../shared/figure/figure";
import { LiveClient } from "../../shared/figure/live-client";
import type { Client } from "./client-state";
import { openMenu } from "./context-menu";
import type { Ring } from "./ring-layout";

/** What a client says about its last operation: the tone of its card, and its captions, longest first. */
const outcomeLabels: Record<OpOutcome, [tone: Tone, ...captions: string[]]> = {
  pending: ["request"],
  succeeded: ["yes", "OK"],
  stale: ["vote", "stale"],
  failed: ["vote", "compare failed", "failed"],
  refused: ["no", "refused"],
  unknown: ["no", "no response", "unknown"],
};

/** The client with the given index beside the ring, with its latest request and the response to it. */
export function ClientNode({ client, index, ring }: { client: Client; index: number; ring: Ring }) {
  const { name, request, outcome, paused, watches } = client;
  const box = ring.clients[index];
  if (!box) return null;

  const size = ring.compact ? 12 : 13.5 * ring.scale;
  const state = paused ? "paused" : request && "waiting";
  const [tone, ...captions] = state ? (["request", state] as const) : outcomeLabels[outcome];
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users reach a client in the Members panel.
    <g class={`client ${state || outcome}`} onClick={(event) => openMenu({ kind: "client", name }, event)}>
      {watches.map((w) => (
        <ClientLine key={w.span} layout={ring} client={index} member={w.member} kind="watch-line" />
      ))}
      {(request || outcome === "stale") && <ClientLine layout={ring} client={index} member={client.member} />}
      <LiveClient client={client} box={box} name={name} captions={captions} tone={tone} size={size} />
    </g>
  );
}
