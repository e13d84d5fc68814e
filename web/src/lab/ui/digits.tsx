/** Shows a rapidly changing number. Its width is fixed per digit count, so that updates cause no reflow. */
export function Digits({ of }: { of: number }) {
  const text = String(of);
  return (
    <span class="digits" style={{ width: `${text.length}ch` }}>
      <span>{text}</span>
    </span>
  );
}
