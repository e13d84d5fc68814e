import { signal } from "@preact/signals";
import type { Frame } from "../../engine/types";
import type { Player, SavedRun } from "../../shared/playback/player";
import { draft } from "./draft";
import { currentExample } from "./examples";
import { maxScenarioBytes } from "./open-scenario";
import { captureViewState, type ViewState } from "./view-state";

/** The key of the autosaved run, in both sessionStorage and localStorage. */
const storageKey = "castaway.run";

/** The format version of the autosaved run. Other versions are rejected on load. */
const version = 2;

/**
 * The simulation run and UI selections, autosaved in browser storage to survive a reload. The field names
 * are part of the stored format.
 */
export interface SavedVisit extends SavedRun {
  version: number;
  /** The name of the bundled example scenario that was open, or "" if the run is not an example. */
  chosen: string;
  /** The share link in the URL at the time of saving; "" for none. */
  link: string;
  /** The playback speed in simulated seconds per second; null for Infinity, which JSON can't encode. */
  speed: number | null;
  /** Whether playback fast-forwards while the cluster is idle. */
  hurry: boolean;
  view: ViewState;
  /** The user's unapplied text in the scenario editor, or "" if there is none. */
  edited: string;
}

/**
 * Returns the autosaved run and UI state: null if there is none, "bad" if it is corrupt or of another
 * version.
 */
export function loadVisit(): SavedVisit | "bad" | null {
  const text = readStorage();
  if (text === null) return null;
  try {
    const value: unknown = JSON.parse(text);
    return isVisit(value) ? value : "bad";
  } catch {
    return "bad";
  }
}

/** Whether parsed JSON is a well-formed SavedVisit of the current format version. */
function isVisit(value: unknown): value is SavedVisit {
  if (typeof value !== "object" || value === null) return false;
  const v = value as Record<string, unknown>;
  return (
    v.version === version &&
    typeof v.run === "string" &&
    Number.isFinite(v.time) &&
    Number.isFinite(v.events) &&
    Array.isArray(v.heads) &&
    v.heads.every(Number.isFinite) &&
    Array.isArray(v.counts) &&
    v.counts.every(Number.isFinite) &&
    typeof v.chosen === "string" &&
    typeof v.link === "string" &&
    (v.speed === null || Number.isFinite(v.speed)) &&
    typeof v.hurry === "boolean" &&
    typeof v.edited === "string" &&
    v.edited.length <= maxScenarioBytes &&
    typeof v.view === "object" &&
    v.view !== null
  );
}

/**
 * Returns the JSON of the autosaved run, or null if there is none. This browser tab's copy (sessionStorage)
 * takes precedence over the copy shared by all tabs (localStorage).
 */
function readStorage(): string | null {
  try {
    return sessionStorage.getItem(storageKey) ?? localStorage.getItem(storageKey);
  } catch {
    return null; // the browser may block access to storage
  }
}

/** Saves `text` for this browser tab (sessionStorage) and for new tabs (localStorage), ignoring errors. */
function writeStorage(text: string): void {
  try {
    sessionStorage.setItem(storageKey, text);
    localStorage.setItem(storageKey, text);
  } catch {
    // Autosave is best effort, so ignore browser storage that is full or disabled.
  }
}

/** Deletes the autosaved run and UI state from browser storage. */
export function deleteVisit(): void {
  try {
    sessionStorage.removeItem(storageKey);
    localStorage.removeItem(storageKey);
  } catch {
    // Browser storage is unavailable, so there is nothing to delete.
  }
}

/** The text of a replay from "Many runs". Until the user changes it, it does not replace their own saved run. */
export const unsavedScenario = signal("");

/** Returns what the player needs to restore the run of `frame`. */
export function captureRun(frame: Frame): SavedRun {
  return {
    run: frame.saved ?? "",
    time: frame.time,
    events: frame.events,
    heads: frame.branches.map((b) => b.head),
    counts: frame.branches.map((b) => b.events),
  };
}

/**
 * Saves the run and UI state every second if they changed, and when the page closes. `link` returns the
 * share link in the current URL.
 */
export function startAutosave(player: Player, link: () => string): void {
  let last = "";
  const save = () => {
    const frame = player.frame.peek();
    if (!frame?.saved || player.fatalError.peek() !== "" || player.live.peek()) return;
    if (frame.scenario === unsavedScenario.peek()) return;
    const visit: SavedVisit = {
      version,
      ...captureRun(frame),
      chosen: currentExample.peek(),
      link: link(),
      speed: player.speed.peek(),
      hurry: player.skipIdle.peek(),
      view: captureViewState(),
      edited: (draft.peek()?.text ?? "").slice(0, maxScenarioBytes),
    };
    const text = JSON.stringify(visit);
    if (text !== last) writeStorage(text);
    last = text;
  };
  setInterval(save, 1000);
  addEventListener("pagehide", save);
}
