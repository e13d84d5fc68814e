import type { Tone } from "../../engine/play";
import type { ClientState } from "../../engine/types";
import { ClientCard, cardHeight } from "./client";
import type { Shape } from "./routes";
import { textWidth } from "./svg-signs";

interface LiveClientProps {
  client: ClientState;
  box: Shape;
  name: string;
  /** Alternatives for how the client has fared, longest first. */
  captions: readonly string[];
  tone: Tone;
  size: number;
}

/** The card of a running cluster's client: its latest request and the response, in the longest labels that fit. */
export function LiveClient({ client, box, name, captions, tone, size }: LiveClientProps) {
  const lineLength = Math.floor((box.width - 1.2 * size) / textWidth("x", size * 0.95));
  const fitBeside = (other: string, labels: readonly string[]) =>
    labels.find((label) => label.length + other.length < lineLength) ?? "";

  // A result stands beside its request. The reason for a failure needs more room, and replaces the caption.
  const { request = [], response = [] } = client.latest ?? {};
  const hasRow = box.height >= cardHeight(1, size, false);
  const hasResult = client.outcome === "succeeded" || client.outcome === "stale";
  const result = hasRow && hasResult ? fitBeside(request.at(-1) ?? "", response) : "";
  const reasons = hasResult || client.paused ? [] : response;
  const caption = fitBeside(name, [...reasons, ...captions]);

  // A pending request leaves room for "OK", so that it keeps its label.
  const text = fitBeside(result.padEnd(2), request) || fitBeside(result, request);
  return (
    <ClientCard
      box={box}
      name={name}
      caption={caption === result ? "" : caption}
      tone={tone}
      requests={hasRow ? [{ text, response: result, tone }] : []}
      size={size}
    />
  );
}
