// Every run that the visitor has changed is a version on one shelf. The tab also remembers what's on its screen, which
// may be a run that nobody has changed.

import { effect, signal } from "@preact/signals";
import type { OutlineLine } from "../engine/types";
import type { Player } from "../shared/player";
import { isOwn, readSetting, Shelf, type Version, writeSetting } from "../shared/storage";
import { draft, type View, view } from "./state";
import { urlParams } from "./url-params";

export interface Visit {
  scenario: string;
  time: number;
  draft: string;
  /** The link or the scenario that was opened. If it has goals, it is the task that the run must match. */
  origin: string;
  /** Whether the visitor has done anything since then. */
  isChanged: boolean;
  /** The run's hash at the latest time that it reached, which reveals whether a new release replays it differently. */
  mark?: { time: number; hash: string } | undefined;
}

/** A visit, and the version that holds it. A visit that hasn't been changed has no version. */
export interface SavedVisit {
  visit: Visit;
  version?: Version | undefined;
}

const tabKey = "castaway-tab.screen";

export const runShelf = new Shelf("castaway.visit");

/** The visit as it was opened. */
export const openedVisit = signal<Visit | null>(null);

/** Counts the runs that are being opened. Nothing is saved meanwhile, since a new run would look like an edit. */
export const pendingSwitches = signal(0);

/** Returns null if the text isn't a visit. */
export function parseVisit(text: string | null): Visit | null {
  try {
    const visit = JSON.parse(text ?? "");
    const hasTexts = [visit.scenario, visit.origin, visit.draft].every((text) => typeof text === "string");
    if (!hasTexts || !Number.isSafeInteger(visit.time)) return null;
    return { ...visit, mark: Number.isSafeInteger(visit.mark?.time) ? visit.mark : undefined };
  } catch {
    return null;
  }
}

const isBlank = (visit: Visit | null) => visit !== null && !visit.isChanged && visit.origin === "";

const isSameRun = (a: Visit, b: Visit) => a.scenario === b.scenario && a.origin === b.origin;

const isSameWork = (a: Visit, b: Visit) => isSameRun(a, b) && a.draft === b.draft;

export const hasGoals = ({ scenario }: Visit) => /^goal /m.test(scenario);

/** Returns the saved runs, newest first, including unreadable ones. An embedded lab has none. */
export function recentRuns(): Version[] {
  const isWork = ({ text }: Version) => !isBlank(parseVisit(text)); // the first release also saved a new cluster
  return urlParams.embed ? [] : runShelf.watch().filter(isWork);
}

/** Returns the saved runs that can be read, newest first. */
export function savedVisits(): (SavedVisit & { version: Version })[] {
  return recentRuns().flatMap((version) => {
    const visit = parseVisit(version.text);
    return visit ? [{ visit, version }] : [];
  });
}

/** Returns the run for "Back to your run". It prefers homework and runs built from scratch to changed examples. */
export function previousVisit(): SavedVisit | undefined {
  void openedVisit.value; // the current version changes along with it
  const others = savedVisits().filter(({ visit }) => !known || !isSameWork(visit, known));
  return others.find(({ visit }) => visit.origin === "" || hasGoals(visit)) ?? others[0];
}

/** Returns the visit to continue: the one that this tab showed before a reload, or else the newest of any tab. */
export function lastVisit(): SavedVisit | undefined {
  if (urlParams.embed) return undefined;
  const saved = savedVisits();
  const [newest] = saved;
  const tab = readScreen();
  if (!tab) return newest;

  const { view: _, openedAt = 0, ...visit } = tab;
  // A tab that showed only a new cluster picks up what another tab has made since.
  if (isBlank(visit)) return newest && newest.version.time > openedAt ? newest : undefined;
  if (!visit.isChanged) return { visit };

  const version = [runShelf.current, ...saved.map((s) => s.version)].find((version) => {
    const other = parseVisit(version?.text ?? null);
    return other && isSameWork(other, visit);
  });
  // Without one, the tab that wrote the version has continued or discarded it.
  return version ? { visit, version } : newest;
}

/** Returns what this tab showed last. */
export function readScreen(): (Visit & { view?: View; openedAt?: number }) | null {
  return parseVisit(readSetting(tabKey, "sessionStorage"));
}

/** The latest moment that the scenario on the screen has reached. */
let furthest: { scenario: string; time: number; hash: string } | undefined;

/** Returns the visit as it is now. A live cluster is none. */
export function currentVisit(player: Player): Visit | null {
  const opened = openedVisit.value;
  const scenario = player.saved.value;
  const frame = player.frame.peek();
  if (!opened || !frame || frame.setup.isLive) return null;

  const edited = draft.value?.text ?? "";
  const isChanged = opened.isChanged || scenario !== opened.scenario || edited !== "";
  const { time, hash } = furthest?.scenario === scenario && furthest.time > frame.time ? furthest : frame;
  return {
    scenario,
    time: frame.time,
    draft: edited,
    origin: opened.origin,
    isChanged,
    mark: { time, hash },
  };
}

/** The visit as it was last saved or opened, its lines, and when it was opened. */
let known: Visit | null = null;
let knownLines: OutlineLine[] = [];
let openedAt = 0;
/** The text of the version that holds that visit, if one does. */
let shownText: string | undefined;

/** Returns the version that is on the screen. */
export function shownVersion(): Version | undefined {
  const { current } = runShelf;
  return current?.text === shownText ? current : undefined;
}

function save(text: string): void {
  runShelf.save(text, shownText);
  shownText = text;
}

/** Notes which visit has just been opened. Only a later change will be saved, unless `isNewWork` is set. */
export function setOpened(player: Player, { visit, version }: SavedVisit, isNewWork = false): void {
  known = isNewWork ? null : visit;
  knownLines = player.savedLines;
  openedAt = Date.now();
  shownText = version?.text;
  if (!urlParams.embed) runShelf.open(version);
  openedVisit.value = visit;
}

/** Saves the visit if the visitor has changed it. A new position is saved too, unless that would add a version. */
export function saveVisit(player: Player): void {
  const visit = currentVisit(player);
  if (!visit || pendingSwitches.value > 0 || urlParams.embed || player.fatalError.peek()) return;

  const isEdited = visit.scenario !== known?.scenario || visit.draft !== known.draft;
  if (isEdited && known && isRewritten(known, knownLines, player.savedLines)) keepSeparately(known);

  const version = shownVersion();
  const text = visit.isChanged ? JSON.stringify(visit) : "";
  if (isEdited || (version && isOwn(version) && text !== shownText)) save(text);
  known = visit;
  knownLines = player.savedLines;
  writeSetting(tabKey, JSON.stringify({ ...visit, view: view.value, openedAt }), "sessionStorage");
}

/**
 * Reports whether a visit would lose a line by changing from `before` to `after`, as happens when the visitor runs
 * another text or rewinds past their moves. Only two losses don't count: a setting changed with a control, and an
 * undone move.
 */
function isRewritten(visit: Visit, before: OutlineLine[], after: OutlineLine[]): boolean {
  const lost = missingLines(before, after);
  if (lost.length !== 1) return lost.length > 1;

  const isTyped = visit.draft !== "";
  const isAction = lost.some((line) => line.isTimed);
  return isTyped || (isAction && missingLines(after, before).length > 0);
}

/** Returns the lines that `other` lacks. */
export function missingLines(lines: OutlineLine[], other: OutlineLine[]): OutlineLine[] {
  const present = new Set(other.map(({ text }) => text));
  return lines.filter(({ text }) => !present.has(text));
}

/** Leaves a visit in the list of recent runs, without its unrun text, which moves on to the next version. */
function keepSeparately(visit: Visit): void {
  const opened = openedVisit.peek();
  if (!opened?.isChanged && visit.scenario === opened?.scenario) return;

  const isListed = runShelf.versions().some(({ text }) => {
    const other = parseVisit(text);
    return text !== shownText && other?.draft === "" && isSameRun(other, visit);
  });
  if (isListed) save("");
  else if (visit.draft !== "" || !shownVersion()) save(JSON.stringify({ ...visit, draft: "" }));
  shownText = undefined;
}

/** Discards the unrun text, even if another tab saved it. */
export function discardDraft(): void {
  const withDraft = shownText;
  draft.value = null; // this saves the run without it, unless the engine has stopped
  if (withDraft && withDraft !== shownText) runShelf.discard(withDraft);
}

/** Makes the next page load start a new run, because this one might stop the engine again. */
export function setVisitAside(): void {
  const blank = { scenario: "", time: 0, draft: "", origin: "", isChanged: false, openedAt: Date.now() };
  if (!urlParams.embed) writeSetting(tabKey, JSON.stringify(blank), "sessionStorage");
}

/** Saves the visit after each change, and its position when the page is left. */
export function startAutosave(player: Player): void {
  effect(() => {
    const frame = player.frame.value;
    const scenario = player.saved.peek();
    if (frame && !frame.setup.isLive && (furthest?.scenario !== scenario || frame.time >= furthest.time))
      furthest = { scenario, time: frame.time, hash: frame.hash };
  });

  const update = () => saveVisit(player);
  effect(update);
  addEventListener("pagehide", update);
  document.addEventListener("visibilitychange", update);
}
