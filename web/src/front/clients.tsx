import type { Tone } from "../engine/play";
import type { ClientState } from "../engine/types";
import { ClientCard } from "../shared/figure/client";
import { ClientLine } from "../shared/figure/figure";
import type { FigureLayout } from "../shared/figure/layout";
import { millisecond } from "../shared/time";
import type { Scene } from "./scene";

/** A request that is pending for longer than this simulated time is labelled "no response". */
const overdueAfter = 60 * millisecond;

/** Returns how a client's last request has ended at the simulated time `now`, and the tone for that. */
function outcomeOf(client: ClientState, now: number, isShort: boolean): [string, Tone] {
  const isUnanswered = client.request ? now - client.since > overdueAfter : client.outcome === "unknown";
  if (isUnanswered) return ["no response", "harm"];
  if (client.conflict) return [`${isShort ? "" : "no: "}it was ${client.conflict}`, "no"];
  if (client.request) return ["waiting", "request"];
  return client.outcome === "refused" ? ["refused", "no"] : [client.response && "OK", "request"];
}

/** The front page's clients. A card keeps its compare-and-swap until the next request. */
export function Clients({ scene: { frame, swaps }, layout }: { scene: Scene; layout: FigureLayout }) {
  const { compact, scale } = layout;
  return (
    <>
      {layout.clients.map((box, i) => {
        const client = frame.clients[i];
        if (!client) return null;
        const [caption, tone] = outcomeOf(client, frame.time, compact);
        const swap = client.request ? client.swap : swaps[i];
        const text = swap ? `if ${swap.expected}, ${compact ? "then" : "make it"} ${swap.next}` : "read it";
        return (
          <g key={client.name}>
            <ClientLine layout={layout} client={i} member={client.member} />
            <ClientCard
              box={box}
              name={compact ? client.name : `client ${client.name}`}
              caption={caption}
              tone={tone}
              requests={[{ text, response: "", tone }]}
              size={compact ? 12 : 14 * scale}
            />
          </g>
        );
      })}
    </>
  );
}
