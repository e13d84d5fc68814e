import type { LessonText } from "./text-types";
import { texts } from "./texts";

/** The Raft lessons, in order. */
export const lessons: readonly LessonText[] = texts
  .map((text) => ({ ...text, number: Number.parseInt(text.name, 10) }))
  .sort((a, b) => a.number - b.number);

/** The lessons in which the learner invents Raft. */
export const coreLessons = lessons.slice(0, 8);
