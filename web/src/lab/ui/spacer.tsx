interface SpacerProps {
  x?: number;
  width: number;
  height: number;
}

/**
 * An invisible rectangle as large as its SVG. With it, the bounds of the SVG do not change when something
 * moves inside, and the browser does not have to arrange the layers of the page again.
 */
export function Spacer({ x = 0, width, height }: SpacerProps) {
  return <rect class="spacer" x={x} width={width} height={height} />;
}
