/** Shows a rapidly changing number. Its width is fixed per digit count, so that updates cause no reflow. */
export function Digits({ value }: { value: number }) {
  const text = String(value);
  return (
    <span class="digits" style={{ width: `${text.length}ch` }}>
      <span>{text}</span>
    </span>
  );
}
