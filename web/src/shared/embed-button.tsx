import { useState } from "preact/hooks";
import { embedSnippet } from "./site";

/**
 * Copies an iframe snippet that embeds this page's figure. Also displays it, in case the clipboard is
 * unavailable.
 */
export function EmbedButton({ title }: { title: string }) {
  const [snippet, setSnippet] = useState("");
  const copy = async () => {
    const html = embedSnippet(title);
    await navigator.clipboard?.writeText(html).catch(() => {}); // the user can still copy it manually
    setSnippet(html);
  };
  return (
    <p class="embed">
      <button type="button" class="link-button" onClick={() => void copy()}>
        {snippet === "" ? "Copy the figure for a slide" : "Copied. Paste this line into a slide or page:"}
      </button>
      {snippet !== "" && <code>{snippet}</code>}
    </p>
  );
}
