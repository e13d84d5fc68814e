import type { OpOutcome } from "../../engine/types";
import { ClientBox } from "../../shared/figure/client";
import { Note } from "../../shared/figure/figure";
import { type Point, px } from "../../shared/geometry";
import type { Client } from "./client-state";
import { openMenu } from "./context-menu";
import type { Ring } from "./ring-layout";

/** What a client says about its last operation: the class of Note, and a long and a short label. */
const outcomeLabels: Record<OpOutcome, [kind: string, long: string, short: string]> = {
  pending: ["f-soft", "", ""],
  succeeded: ["good", "OK", "OK"],
  stale: ["vote", "stale", "stale"],
  failed: ["vote", "compare failed", "failed"],
  refused: ["vote", "refused", "refused"],
  unknown: ["warn", "outcome unknown", "unknown"],
};

/** A client beside the ring, with its pending request or the outcome of its last one. */
export function ClientNode({ client, at, ring }: { client: Client; at: Point; ring: Ring }) {
  const { name, request, response, outcome, paused, watches } = client;
  const { scale, compact, clientPitch } = ring;
  const size = compact ? 13 : 15 * scale;
  const side = Math.min(compact ? 26 : 34 * scale, clientPitch - 4);
  const width = compact ? Math.min(40, clientPitch - 4) : 44 * scale;

  const state = paused ? "paused" : request && "waiting";
  const [kind, long, short] = state ? ["f-soft", state, state] : outcomeLabels[outcome];
  const x = at.x + width / 2 + 10;
  const maxLength = Math.floor((ring.width - x) / (size * 0.56));
  const [detail = ""] = (request || (outcome === "stale" ? response : "")).split("\n");
  const lines = [
    clientPitch >= 2.6 * size ? truncate(detail, maxLength) : "",
    long.length > maxLength ? short : long,
  ].filter(Boolean);
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users reach a client in the Members panel.
    <g class={`client ${state || outcome}`} onClick={(event) => openMenu({ kind: "client", name }, event)}>
      {watches.map((w) => {
        const to = ring.members[w.member - 1];
        return (
          to && (
            <path key={w.span} class="watch-line" d={`M${px(at.x)} ${px(at.y)}L${px(to.x)} ${px(to.y)}`} />
          )
        );
      })}
      <ClientBox
        at={at}
        member={request || outcome === "stale" ? ring.members[client.member - 1] : undefined}
        width={width}
        height={side}
        fontSize={size}
      >
        {name.slice(0, 4)}
      </ClientBox>
      {!compact && (
        <Note
          at={{ x, y: at.y + size * (1 - 0.65 * lines.length) }}
          lines={lines}
          size={size}
          kind={`f-start ${kind}`}
        />
      )}
      {compact && clientPitch >= 60 && (
        <Note at={{ x: at.x, y: at.y + 29 }} lines={[short]} size={size} kind={kind} />
      )}
    </g>
  );
}

/** Shortens `text` to at most `maxLength` characters, between words if possible. */
function truncate(text: string, maxLength: number): string {
  return text.length <= maxLength ? text : `${text.slice(0, maxLength - 2).replace(/ \S*$/, "")} …`;
}
