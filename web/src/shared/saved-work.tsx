// What visitors see of shared/storage.ts.
import type { Signal } from "@preact/signals";
import { type ComponentChildren, render } from "preact";
import { useState } from "preact/hooks";
import { downloadText } from "./download";
import {
  readSetting,
  requestPersistence,
  Shelf,
  saves,
  startStorage,
  unsaved,
  type Version,
  writeSetting,
} from "./storage";

/** Starts the storage, asks the browser to keep what's saved, and warns the visitor whenever it refuses their work. */
export function keepWork(): void {
  startStorage();
  saves.subscribe((count) => count > 0 && requestPersistence());
  render(<UnsavedWarning />, document.body.appendChild(document.createElement("div")));
}

function UnsavedWarning() {
  const [isDismissed, setDismissed] = useState(false);
  const hasUnsaved = unsaved.value.size > 0;
  if (!hasUnsaved && isDismissed) setDismissed(false);
  if (!hasUnsaved || isDismissed) return null;
  return (
    <div class="engine-alert" role="alert">
      <p>
        Your latest work isn’t saved because this browser’s storage is full or blocked. Share or download it
        before you close the tab.
      </p>
      <button type="button" onClick={() => setDismissed(true)}>
        OK
      </button>
    </div>
  );
}

/**
 * Restores the unsent text of an input line, and saves it from now on whenever `isOwn` says the visitor wrote it.
 *
 * An input line has no list in which to discard versions, so an edit discards even another tab's text. If that tab is
 * still open, it saves its text again.
 */
export function keepTyped(name: string, typed: Signal<string>, isOwn = () => true): void {
  const shelf = new Shelf(name);
  const tabKey = `castaway-tab.typed.${name}`;
  const saveAgain = () => {
    const text = readSetting(tabKey, "sessionStorage");
    const saved = shelf.versions().find((version) => version.text === text);
    if (saved) shelf.open(saved);
    else if (text) shelf.save(text);
  };
  saveAgain();
  addEventListener("storage", saveAgain);

  let shown = shelf.text;
  typed.value = shown;
  typed.subscribe((text) => {
    if (!isOwn() || text === shown) return;
    shelf.discard(shown);
    if (text !== "") shelf.save(text);
    shown = text;
    writeSetting(tabKey, text, "sessionStorage");
  });
}

export interface VersionListProps {
  shelf: Shelf;
  versions: readonly Version[];
  /** The text that is on the screen. */
  shown: string | undefined;
  /** Returns the label of a version, whose text might be unreadable. */
  describe: (version: Version) => string;
  onOpen: (version: Version) => void;
  /** Returns the name and contents of a file, if versions can be downloaded. */
  fileOf?: ((version: Version) => [name: string, text: string]) | undefined;
}

/** Lists versions, each with buttons to open and discard it. */
export function VersionList({ shelf, versions, shown, describe, onOpen, fileOf }: VersionListProps) {
  const [doomedKey, setDoomedKey] = useState("");
  return (
    <ul class="versions">
      {versions.map((version) => (
        <li key={version.key}>
          <button type="button" class="version" onClick={() => onOpen(version)}>
            <span>{describe(version)}</span> <small>{formatStatus(version, shown)}</small>
          </button>
          {fileOf && (
            <button type="button" onClick={() => downloadText(...fileOf(version))}>
              Download
            </button>
          )}
          <button
            type="button"
            class={doomedKey === version.key ? "doomed" : undefined}
            // The second click of a double click doesn't count as a confirmation.
            onClick={(event) =>
              doomedKey === version.key && event.detail < 2
                ? shelf.discard(version.text)
                : setDoomedKey(version.key)
            }
          >
            {doomedKey === version.key ? "Discard for good" : "Discard"}
          </button>
        </li>
      ))}
    </ul>
  );
}

function formatStatus({ key, text, time }: Version, shown: string | undefined): string {
  const date = time > 0 && new Date(time).toLocaleString("en", { dateStyle: "medium", timeStyle: "short" });
  const notes = [date, text === shown && "open now", unsaved.value.has(key) && "not saved"];
  return notes.filter(Boolean).join(" · ");
}

/** A list of versions that stays folded until the visitor needs it. It's hidden if there are none. */
export function SavedWork(props: VersionListProps & { title: string; children?: ComponentChildren }) {
  if (props.versions.length === 0) return null;
  return (
    <details
      class="saved-work"
      onToggle={({ currentTarget: list }) => list.open && list.scrollIntoView({ block: "nearest" })}
    >
      <summary>
        {props.title} ({props.versions.length})
      </summary>
      <VersionList {...props} />
      {props.children}
    </details>
  );
}
