import { useRef, useState } from "preact/hooks";
import { copyToClipboard } from "./download";

/** Shows a link to share or hand in, with a button that copies it. */
export function LinkBox({ label, url }: { label: string; url: string }) {
  const field = useRef<HTMLTextAreaElement>(null);
  const [result, setResult] = useState({ url, text: "" });
  const copy = async () => setResult({ url, text: await copyToClipboard(url, field.current) });
  return (
    <div class="link-box">
      <label>
        {label}
        <textarea
          ref={field}
          readOnly
          rows={3}
          value={url}
          onFocus={(event) => event.currentTarget.select()}
        />
      </label>
      <button type="button" class="link-button" onClick={copy}>
        Copy the link
      </button>{" "}
      <span role="status">{result.url === url && result.text}</span>
    </div>
  );
}
