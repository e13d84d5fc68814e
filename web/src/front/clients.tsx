import type { ClientState, Swap } from "../engine/types";
import { ClientBox } from "../shared/figure/client";
import { Note } from "../shared/figure/figure";
import type { FigureLayout } from "../shared/figure/layout";
import { px } from "../shared/geometry";
import { millisecond } from "../shared/time";
import type { Scene } from "./scene";

/** A request that is pending for longer than this simulated time is labelled "no response". */
const overdueAfter = 60 * millisecond;

/** Returns what has gone wrong for `client` at the simulated time `now`, or "". */
function clientNote(client: ClientState, now: number, abbreviated: boolean): string {
  const isUnanswered = client.request ? now - client.since > overdueAfter : client.outcome === "unknown";
  if (isUnanswered) return "no response";
  return client.conflict ? `no: it was ${abbreviated ? "" : "already "}${client.conflict}` : "";
}

/** Draws the front page's clients, and annotates the first with its latest compare-and-swap. */
export function Clients({ scene: { frame, swap }, layout }: { scene: Scene; layout: FigureLayout }) {
  return (
    <>
      {layout.clients.map((at, i) => {
        const client = frame.clients[i];
        const member = layout.members[(client?.member ?? 0) - 1];
        if (!client) return null;
        const note = clientNote(client, frame.time, layout.compact);
        const { compact, scale } = layout;
        const [width, height] = compact ? [66, 30] : [86 * scale, 36 * scale];
        return (
          <g key={client.name}>
            <ClientBox
              at={at}
              member={member}
              width={width}
              height={height}
              fontSize={compact ? 13 : 16 * scale}
            >
              client {client.name}
            </ClientBox>
            {note !== "" && (
              <Note
                at={{ x: i === 0 ? at.x + width / 2 : layout.width, y: at.y + height / 2 + 20 * scale }}
                lines={[note]}
                size={compact ? 13 : 16 * scale}
                kind={note === "no response" ? "bad f-end" : "compare f-end"}
              />
            )}
            {!compact && i === 0 && (
              <SwapAnnotation x={at.x + 60 * scale} y={at.y} scale={scale} swap={swap} />
            )}
          </g>
        );
      })}
    </>
  );
}

/** Draws a compare-and-swap as three lines of text: if, then, else. */
function SwapAnnotation({ x, y, scale, swap }: { x: number; y: number; scale: number; swap: Swap }) {
  const lines = [
    ["if", `it is ${swap.expected}`],
    ["then", `make it ${swap.next}`],
    ["else", "read again"],
  ];
  return (
    <>
      {lines.map(([word, rest], i) => (
        <g key={word} font-size={16 * scale}>
          <text class="f-start" x={px(x)} y={px(y + (6 + (i - 1) * 24) * scale)} font-weight="650">
            {word}
          </text>
          <text class="f-start f-soft" x={px(x + 46 * scale)} y={px(y + (6 + (i - 1) * 24) * scale)}>
            {rest}
          </text>
        </g>
      ))}
      <text class="f-start f-soft" x={px(x)} y={px(y + 56 * scale)} font-size={14 * scale}>
        compare-and-swap
      </text>
    </>
  );
}
