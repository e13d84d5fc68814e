import { useRef, useState } from "preact/hooks";
import type { Player } from "../../shared/playback/player";
import { formatTime } from "../../shared/time";
import { formatProblem } from "../state/open-scenario";
import { formatSeconds } from "../state/url-params";
import { Dialog } from "../ui/dialog";
import { useTextFrame } from "../ui/frame-hooks";

/** Creates a link to the run. The link contains the whole run; nothing is stored on a server. */
export function ShareButton({ player }: { player: Player }) {
  const { time } = useTextFrame(player); // refreshed on pause, and sharing always pauses
  const [open, setOpen] = useState(false);
  const [link, setLink] = useState("");
  const [problem, setProblem] = useState("");
  const createLink = async () => {
    player.pause();
    setLink("");
    setProblem("");
    setOpen(true);
    const result = await player.request({ kind: "share" });
    if (result.problem) setProblem(formatProblem(result.problem));
    else setLink(result.frame?.link ?? "");
  };
  return (
    <>
      <button type="button" onClick={() => void createLink()}>
        Share
      </button>
      <Dialog open={open} title="Share this run" onClose={() => setOpen(false)}>
        {problem !== "" && (
          <p class="problem" role="alert">
            {problem}
          </p>
        )}
        {problem === "" && link === "" && <p>Creating the link …</p>}
        {link !== "" && <LinkForm link={link} time={time} />}
      </Dialog>
    </>
  );
}

/**
 * Shows the share URL for `link`, with a copy button and options to start at `time` and to hide the
 * scenario.
 */
function LinkForm({ link, time }: { link: string; time: number }) {
  const field = useRef<HTMLTextAreaElement>(null);
  const [includeTime, setIncludeTime] = useState(true);
  const [hide, setHide] = useState(false);
  const [result, setResult] = useState("");
  const url = shareUrl(link, includeTime ? time : null, hide);
  const copy = async () => setResult(await copyToClipboard(url, field.current));
  return (
    <>
      <p>
        The link contains the whole run, including your actions. Everyone who opens it sees exactly the same
        run.
      </p>
      <textarea
        ref={field}
        class="link"
        aria-label="Link"
        readOnly
        rows={4}
        value={url}
        onFocus={(event) => event.currentTarget.select()}
      />
      <label class="check">
        <input
          type="checkbox"
          checked={includeTime}
          onChange={(event) => setIncludeTime(event.currentTarget.checked)}
        />
        start at {formatTime(time)}
      </label>
      <label class="check">
        <input type="checkbox" checked={hide} onChange={(event) => setHide(event.currentTarget.checked)} />
        hide the text of the scenario
      </label>
      <p>
        <button type="button" class="primary" onClick={() => void copy()}>
          Copy
        </button>{" "}
        <span role="status">{result}</span>
      </p>
    </>
  );
}

/**
 * Returns the shareable URL for `link`, which encodes a simulation run. Playback opens at `startTime`, in
 * simulated nanoseconds, unless that is null. If `hide` is set, recipients don't see the scenario's text.
 */
export function shareUrl(link: string, startTime: number | null, hide: boolean): string {
  const { origin, pathname, protocol, href } = location;
  const page = protocol === "file:" ? href.replace(/[?#].*$/, "") : `${origin}${pathname}`;
  const fragment = link.replace(/^[^#]*/, "");
  return [
    `${page}${fragment}`,
    ...(startTime === null ? [] : [`at=${formatSeconds(startTime)}`]),
    ...(hide ? ["hide=scenario"] : []),
  ].join("&");
}

/**
 * Copies `text` and returns a status message. If the browser denies access, selects `field` for manual
 * copying.
 */
export async function copyToClipboard(text: string, field: HTMLTextAreaElement | null): Promise<string> {
  try {
    await navigator.clipboard.writeText(text);
    return "Copied.";
  } catch {
    field?.focus();
    field?.select();
    return "The browser denied access to the clipboard. Press Ctrl C.";
  }
}
