import { useEffect, useRef } from "preact/hooks";
import { presenter } from "../../shared/theme";
import { shows } from "../state/url-params";
import { memoized } from "../ui/memoized";
import { openChooser } from "./header";
import { keys } from "./shortcuts";

export interface HelpProps {
  open: boolean;
  onClose: () => void;
}

/** The list of keyboard shortcuts, and a short introduction. */
export const Help = memoized(({ open, onClose }: HelpProps) => {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    if (open) dialog.current?.showModal();
    else dialog.current?.close();
  }, [open]);
  return (
    <dialog class="help" ref={dialog} aria-labelledby="help-title" onClose={onClose}>
      <h2 id="help-title">Keys</h2>
      <div class="key-tables">
        {keys.map(({ title, keys }) => (
          <section key={title} aria-label={title}>
            <h3>{title}</h3>
            <dl>
              {keys
                .filter((k) => k.key !== "")
                .map(({ key, does }) => (
                  <div key={key}>
                    <dt>
                      <kbd>{key}</kbd>
                    </dt>
                    <dd>{does}</dd>
                  </div>
                ))}
            </dl>
          </section>
        ))}
      </div>
      <p>
        Click a member to crash, restart or cut it off. Click a link to cut it. With the keyboard, use Tab and
        Enter. Drag the playhead to go back in time. If you change something there, the run continues
        differently, and the old version is kept.
      </p>
      <p>Everything runs in this page. There is no account and no cookie, and no data leaves your machine.</p>
      <form method="dialog">
        <div class="doors">
          <button type="submit" class="primary">
            Close
          </button>
          {shows("scenario") && !presenter.value && (
            <button
              type="button"
              onClick={() => {
                dialog.current?.close();
                openChooser();
              }}
            >
              Open a scenario
            </button>
          )}
        </div>
      </form>
    </dialog>
  );
});
