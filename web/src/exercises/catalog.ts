import { pageUrl, repositoryUrl } from "../shared/site";
import { readSetting, writeSetting } from "../shared/storage";

/** An exercise's task file, with what a list or a link preview shows of it. */
export interface ExerciseFile {
  /** Identifies the exercise in URLs and in localStorage. */
  name: string;
  title: string;
  about: string;
  source: string;
}

const sources = import.meta.glob<string>("../../../teach/exercises/*.task", {
  query: "?raw",
  import: "default",
  eager: true,
});

/** Describes a task file without the engine, which lists and prerendered pages don't load. */
export function exerciseFile(name: string, source: string): ExerciseFile {
  const line = (keyword: string) => source.match(new RegExp(`^\\s*${keyword} +(.*)`, "m"))?.[1] ?? "";
  return { name, title: line("title") || "Exercise", about: line("about"), source };
}

/** The built-in exercises, ordered by name. */
export const exercises: readonly ExerciseFile[] = Object.entries(sources).map(([path, source]) =>
  exerciseFile(path.replace(/^.*\/|\.task$/g, ""), source),
);

/** Returns the name of an exercise's subpage of the lessons. */
export const exerciseSubpage = (name: string) => `exercise-${name}`;

/** Returns the URL of a built-in exercise or, for "", of the page that opens a task file. */
export function exerciseUrl(name: string): string {
  if (name) return pageUrl("lessons", exerciseSubpage(name));
  const overview = pageUrl("lessons");
  return `${overview}${overview.includes("#") ? "" : "#"}exercise`;
}

/** Returns the URL of the same task as a Go test, or "" unless the exercise is built in. */
export function goTestUrl(file: ExerciseFile): string {
  const path = `examples/exercises/${file.name.replaceAll("-", "_")}_test.go`;
  return exercises.some(({ name }) => name === file.name) ? repositoryUrl(path) : "";
}

const solvedKey = (name: string) => `castaway.solved.${name}`;

/** Whether an answer to the exercise has passed in this browser. */
export const isSolved = (name: string) => readSetting(solvedKey(name)) !== null;

export const markSolved = (name: string) => writeSetting(solvedKey(name), "yes");
