import { useState } from "preact/hooks";
import { iframeOf } from "./site";

/** Copies the line that shows the page's figure in a slide or on another page, and shows it, for whoever can't copy so. */
export function Embed({ title }: { title: string }) {
  const [line, setLine] = useState("");
  const copy = async () => {
    const made = iframeOf(title);
    await navigator.clipboard?.writeText(made).catch(() => {}); // the line can be selected, too
    setLine(made);
  };
  return (
    <p class="embed">
      <button type="button" class="also" onClick={() => void copy()}>
        {line === "" ? "Copy the figure for a slide" : "Copied. Paste this line into a slide or page:"}
      </button>
      {line !== "" && <code>{line}</code>}
    </p>
  );
}
