import type { Request, Tone } from "../../engine/play";
import { px } from "../geometry";
import { translate } from "./arrows";
import type { Shape } from "./routes";
import { shorten, textWidth } from "./svg-signs";

/** Returns the height of a card with some requests, for a font size. Only a large card has a face. */
export const cardHeight = (rows: number, size: number, hasFace: boolean) =>
  size * (hasFace ? 3.8 + 1.8 * rows : 2.1 + 1.4 * rows);

interface ClientCardProps {
  box: Shape;
  name: string;
  caption: string;
  /** How the client has fared. Harm turns the card red. */
  tone: Tone;
  requests: readonly Request[];
  size: number;
  hasFace?: boolean;
}

const mouths: Partial<Record<Tone, string>> = { harm: "M-6 8Q0 2 6 8", yes: "M-7 3Q0 12 7 3" };

/** A client with its requests and responses. */
export function ClientCard({ box, name, caption, tone, requests, size, hasFace = false }: ClientCardProps) {
  const { width, height } = box;
  const padding = size * (hasFace ? 0.9 : 0.6);
  const right = width - padding;
  /** Shortens a text that shares its line with `other`. */
  const beside = (other: string, text: string) => {
    const room = Math.floor((right - padding) / textWidth("x", size * 0.95)) - (other ? other.length + 1 : 0);
    return text.length <= room ? text : room < 3 ? "" : `${text.slice(0, room - 1)}…`;
  };

  return (
    <g
      class={`f-client ${tone}`}
      font-size={px(size)}
      transform={translate({ x: box.x - width / 2, y: box.y - height / 2 })}
    >
      <rect width={px(width)} height={px(height)} rx={px(size * 0.85)} />
      {hasFace ? (
        <>
          <g class="f-face" transform="translate(31 28)">
            <circle r="17" />
            <path d={`M-6-6v3M6-6v3${mouths[tone] ?? "M-5 5Q0 8 5 5"}`} />
          </g>
          <text class="f-start" x="58" y="25" font-size="18" font-weight="700">
            {shorten(name, 18, right - 58)}
          </text>
          <text class="f-start f-caption" x="58" y="45">
            {caption}
          </text>
        </>
      ) : (
        <>
          <text class="f-start" x={px(padding)} y={px(Math.min(size * 1.4, height * 0.7))} font-weight="700">
            {beside("", name) || name[0]}
          </text>
          <text class="f-end f-caption" x={px(right)} y={px(Math.min(size * 1.4, height * 0.7))}>
            {beside(name, caption)}
          </text>
        </>
      )}
      {requests.map((request, i) => (
        <g
          key={i}
          class={`f-request ${request.tone}`}
          transform={translate({ x: 0, y: cardHeight(i + 1, size, hasFace) - size * 0.62 })}
        >
          {hasFace && <path d={`M${px(padding)} ${px(-size * 1.25)}H${px(right)}`} />}
          <text class="f-start" x={px(padding)}>
            {beside(request.response, request.text)}
          </text>
          <text class="f-end" x={px(right)} font-weight="700">
            {request.response}
          </text>
        </g>
      ))}
    </g>
  );
}
