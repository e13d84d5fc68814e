import { readSetting, writeSetting } from "../shared/storage";

/** What the learner has done in a lesson. A run is a pure function of its moves, so they restore it. */
export interface SavedLesson {
  moves: readonly string[];
  /** The answer to the opening question, or null. */
  guess: string | null;
}

/** More than the longest run of any lesson needs. */
const maxStoredLength = 100_000;

const strings = (list: unknown): string[] =>
  Array.isArray(list) && list.every((item) => typeof item === "string") ? list : [];

const storageKey = (name: string) => `castaway.lesson.${name}`;

/**
 * Returns what has been done in the lesson `name` in this tab. Only its shape is checked: the moves may be
 * those of an older version of the lesson, so the engine has to validate them.
 */
export function loadLesson(name: string): SavedLesson {
  const text = readSetting(storageKey(name), "sessionStorage") ?? "";
  try {
    const { moves, guess } = JSON.parse(text.slice(0, maxStoredLength));
    return {
      moves: strings(moves),
      guess: typeof guess === "string" ? guess : null,
    };
  } catch {
    return { moves: [], guess: null };
  }
}

/** Records a change to the lesson `name`, until the tab is closed. */
export function saveLesson(name: string, change: Partial<SavedLesson>): void {
  writeSetting(storageKey(name), JSON.stringify({ ...loadLesson(name), ...change }), "sessionStorage");
}
