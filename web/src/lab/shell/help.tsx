import { selectTab } from "../state/active-tabs";
import { isViewEnabled } from "../state/url-params";
import { useModal } from "../ui/dialog";
import { memoized } from "../ui/memoized";
import { shortcutGroups } from "./shortcuts";

/** Whether the help dialog is open, and the callback for closing it. */
interface HelpProps {
  open: boolean;
  onClose: () => void;
}

/** The list of keyboard shortcuts, and a short introduction. */
export const Help = memoized(({ open, onClose }: HelpProps) => {
  const dialog = useModal(open);
  return (
    <dialog class="help" ref={dialog} aria-labelledby="help-title" onClose={onClose}>
      <h2 id="help-title">Keys</h2>
      <div class="key-tables">
        {shortcutGroups.map(({ title, shortcuts }) => (
          <section key={title} aria-label={title}>
            <h3>{title}</h3>
            <dl>
              {shortcuts
                .filter((k) => k.label !== "")
                .map(({ label, description }) => (
                  <div key={label}>
                    <dt>
                      <kbd>{label}</kbd>
                    </dt>
                    <dd>{description}</dd>
                  </div>
                ))}
            </dl>
          </section>
        ))}
      </div>
      <p>
        Click a member to crash, restart or isolate it. Click a link to partition it. With the keyboard, use
        Tab and Enter. Drag the playhead to go back in time. If you change something there, the run continues
        differently, and the old version is kept.
      </p>
      <p>
        Everything runs in your browser. There is no account and no cookie, and no data leaves your machine.
      </p>
      <form method="dialog">
        <div class="button-row">
          <button type="submit" class="primary">
            Close
          </button>
          {isViewEnabled("scenario") && (
            <button
              type="button"
              onClick={() => {
                dialog.current?.close();
                selectTab("scenario", "scenario");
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
