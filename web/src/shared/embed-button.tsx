import { useState } from "preact/hooks";
import { embedSnippet } from "./site";

/**
 * Copies an iframe snippet that embeds this page's figure. Also displays it, in case the clipboard is
 * unavailable.
 */
export function EmbedButton(props: { title: string; label?: string; state?: string }) {
  const { title, label = "Embed this diagram", state } = props;
  const [snippet, setSnippet] = useState("");
  const copy = async () => {
    const html = embedSnippet(title, state);
    await navigator.clipboard?.writeText(html).catch(() => {}); // the user can still copy it manually
    setSnippet(html);
  };
  return (
    <p class="embed">
      <button type="button" class="link-button" onClick={() => void copy()}>
        {snippet === "" ? label : "Copied. Paste this line into a slide or page:"}
      </button>
      {snippet !== "" && <code>{snippet}</code>}
    </p>
  );
}
