import type { Tone } from "../engine/play";
import type { ClientState } from "../engine/types";
import { ClientLine } from "../shared/figure/figure";
import type { FigureFrame } from "../shared/figure/frame";
import type { FigureLayout } from "../shared/figure/layout";
import { LiveClient } from "../shared/figure/live-client";
import { millisecond } from "../shared/time";

/** A request that is pending for longer than this simulated time is labelled "no response". */
const overdueAfter = 60 * millisecond;

/** Returns the tone and the caption for how a client's latest request stands at the simulated time `now`. */
function outcomeOf(client: ClientState, now: number): [Tone, string] {
  const isUnanswered = client.request ? now - client.since > overdueAfter : client.outcome === "unknown";
  if (isUnanswered) return ["harm", "no response"];
  if (client.request) return ["request", "waiting"];
  if (client.outcome === "failed" || client.outcome === "refused") return ["no", client.outcome];
  return client.latest ? ["yes", "OK"] : ["request", ""];
}

/** The front page's clients. */
export function Clients({ frame, layout }: { frame: FigureFrame; layout: FigureLayout }) {
  const { compact, scale } = layout;
  return (
    <>
      {layout.clients.map((box, i) => {
        const client = frame.clients[i];
        if (!client) return null;
        const [tone, caption] = outcomeOf(client, frame.time);
        return (
          <g key={client.name}>
            <ClientLine layout={layout} client={i} member={client.member} />
            <LiveClient
              client={client}
              box={box}
              name={compact ? client.name : `client ${client.name}`}
              captions={[caption]}
              tone={tone}
              size={compact ? 12 : 14 * scale}
            />
          </g>
        );
      })}
    </>
  );
}
