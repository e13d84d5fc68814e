import { useState } from "preact/hooks";
import { iframeOf } from "./site";

/**
 * Copies an iframe snippet that embeds this page's figure. Also displays it, in case the clipboard is
 * unavailable.
 */
export function Embed({ title }: { title: string }) {
  const [line, setLine] = useState("");
  const copy = async () => {
    const made = iframeOf(title);
    await navigator.clipboard?.writeText(made).catch(() => {}); // the user can still copy it manually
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
