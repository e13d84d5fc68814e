import { useRef } from "preact/hooks";
import { downloadBlob, downloadText } from "../../shared/download";
import type { Player } from "../../shared/playback/player";
import { presenter, type Theme, theme, togglePresenter } from "../../shared/theme";
import { currentExample } from "../state/examples";
import { showNotice } from "../state/notice";
import { formatProblem, openFile } from "../state/open-scenario";
import { urlParams } from "../state/url-params";
import { Dots } from "../ui/icons";
import { memoized } from "../ui/memoized";

/** The props of the main menu. `player` controls the simulation, and `onHelp` opens the help dialog. */
export interface MainMenuProps {
  player: Player;
  onHelp: () => void;
}

/** The main menu: files, image export and themes. */
export const MainMenu = memoized(({ player, onHelp }: MainMenuProps) => {
  const box = useRef<HTMLDialogElement>(null);
  const closeAnd = (action: () => unknown) => () => {
    box.current?.close();
    void action();
  };
  return (
    <>
      <button
        type="button"
        class="round main-menu"
        onClick={() => box.current?.showModal()}
        title="Files, images, themes"
        aria-label="Main menu"
      >
        <Dots />
      </button>
      {/* biome-ignore lint/a11y/useKeyWithClickEvents: Escape closes a dialog. This click is on its backdrop. */}
      <dialog
        id="main-menu"
        ref={box}
        aria-label="Main menu"
        onClick={(e) => e.target === box.current && box.current?.close()}
      >
        <OpenButton player={player} onDone={() => box.current?.close()} />
        {!urlParams.hideScenario && (
          <button type="button" onClick={closeAnd(() => saveScenario(player))}>
            Save the scenario
          </button>
        )}
        <button type="button" onClick={closeAnd(() => saveHistory(player))}>
          Save the history, for castaway check
        </button>
        <ImageExportButtons closeAnd={closeAnd} />
        <hr />
        <ThemePicker />
        <button type="button" aria-pressed={presenter.value} onClick={closeAnd(togglePresenter)}>
          {presenter.value ? "Leave the presenter theme" : "Presenter theme"}
        </button>
        <hr />
        <button type="button" onClick={closeAnd(onHelp)}>
          Keys and help
        </button>
      </dialog>
    </>
  );
});

/** A button that opens a scenario from a local file. onDone is called once a file is chosen. */
function OpenButton({ player, onDone }: { player: Player; onDone: () => void }) {
  const input = useRef<HTMLInputElement>(null);
  return (
    <>
      <button type="button" onClick={() => input.current?.click()}>
        Open a scenario from a file …
      </button>
      <input
        ref={input}
        type="file"
        hidden
        aria-label="Scenario file"
        accept=".scenario,.txt,text/plain"
        onChange={(event) => {
          const [file] = event.currentTarget.files ?? [];
          event.currentTarget.value = "";
          onDone();
          if (file) void openFile(player, file);
        }}
      />
    </>
  );
}

/** Buttons that save the main diagram as SVG or PNG. closeAnd wraps an action to close the menu first. */
function ImageExportButtons({ closeAnd }: { closeAnd: (action: () => unknown) => () => void }) {
  return (
    <>
      <button type="button" onClick={closeAnd(() => saveImage(".svg"))}>
        Save the diagram as SVG
      </button>
      <button type="button" onClick={closeAnd(() => saveImage(".png"))}>
        Save the diagram as PNG
      </button>
    </>
  );
}

/** Downloads the main diagram. A PNG has twice its size on screen, for print and projectors. */
async function saveImage(type: ".svg" | ".png"): Promise<void> {
  try {
    const { exportPng, exportSvg } = await import("./export-image");
    if (type === ".svg") downloadText(fileName(type), exportSvg(), "image/svg+xml");
    else downloadBlob(fileName(type), await exportPng(2));
  } catch (error) {
    showNotice(`The diagram can't be saved: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** The colour themes in the main menu, with their labels. */
const themes: readonly { id: Theme; title: string }[] = [
  { id: "auto", title: "same as the system" },
  { id: "light", title: "light" },
  { id: "dark", title: "dark" },
];

/** Radio buttons that select the colour theme. */
function ThemePicker() {
  return (
    <fieldset>
      <legend>Theme</legend>
      {themes.map(({ id, title }) => (
        <label key={id} class="check">
          <input
            type="radio"
            name="theme"
            checked={theme.value === id}
            onChange={() => {
              theme.value = id;
            }}
          />
          {title}
        </label>
      ))}
    </fieldset>
  );
}

/** Returns a name for a downloaded file: the open example's name, or else "run", followed by `extension`. */
function fileName(extension: string): string {
  const name = currentExample.value.replace(/^.*\//, "");
  return `${name === "" ? "run" : name}${extension}`;
}

/** Downloads the current run, including the user's actions, as a scenario file. */
function saveScenario(player: Player): void {
  downloadText(fileName(".scenario"), player.frame.value?.scenario ?? "");
}

/** Downloads the history of client operations as JSON lines, for `castaway check`. */
async function saveHistory(player: Player): Promise<void> {
  const { frame, problem } = await player.request({ kind: "export" });
  if (problem) showNotice(formatProblem(problem));
  else downloadText(fileName(".jsonl"), frame?.history ?? "");
}
