import { type Bug, bugs, symptoms } from "../engine/bugs";
import { type NarrativeText, narrativeTexts } from "../engine/narratives";

/** A known bug, with the explanation of how it violates a property. */
export type Narrative = Bug & NarrativeText;

/** All known bugs that have a step-by-step explanation, in catalogue order. */
export const narratives: readonly Narrative[] = bugs.flatMap((bug) => {
  const text = narrativeTexts[bug.name];
  return text ? [{ ...bug, ...text }] : [];
});

/** The bugs grouped by their symptom. */
export const groups = symptoms.map(({ title, properties }) => ({
  title,
  bugs: narratives.filter((bug) => properties.includes(bug.violates)),
}));

type Group = (typeof groups)[number];

export const groupOf = (bug: Narrative) => groups.find(({ bugs }) => bugs.includes(bug)) as Group;
