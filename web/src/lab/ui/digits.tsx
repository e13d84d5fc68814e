/**
 * A number that changes during playback. Its width depends only on the number of digits, so that a change
 * does not cause a new layout of what is around it.
 */
export function Digits({ of }: { of: number }) {
  const text = String(of);
  return (
    <span class="digits" style={{ width: `${text.length}ch` }}>
      <span>{text}</span>
    </span>
  );
}
