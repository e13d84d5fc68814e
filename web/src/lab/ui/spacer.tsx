/** The left edge and size of the SVG viewBox that a Spacer fills. */
interface SpacerProps {
  x?: number;
  width: number;
  height: number;
}

/**
 * An invisible rectangle that fills its SVG. It keeps the SVG's bounds constant while content moves, so that
 * the browser need not recompute its compositing layers.
 */
export function Spacer({ x = 0, width, height }: SpacerProps) {
  return <rect class="spacer" x={x} width={width} height={height} />;
}
