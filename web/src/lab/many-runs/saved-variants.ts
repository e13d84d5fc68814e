import { Shelf, type Version } from "../../shared/storage";
import { urlParams } from "../url-params";

/** The visitor's edits of an experiment. */
export interface Variants {
  /** The scenario that the visitor started from. */
  base: string;
  /** The scenario that they ran last, which is `base` at first. */
  ran: string;
  /** The text in the editor. */
  text: string;
}

export const variantShelf = new Shelf("castaway.variants");

/** Returns undefined if the version is missing or unreadable. */
export function parseVariants(version: Version | undefined): Variants | undefined {
  try {
    const { base, ran, text } = JSON.parse(version?.text ?? "");
    return [base, ran, text].every((field) => typeof field === "string") ? { base, ran, text } : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the version that holds the visitor's edits of the experiment with this scenario, if there is one. */
export function findVariants(scenario: string): Version | undefined {
  if (urlParams.embed) return undefined;
  return [variantShelf.current, ...variantShelf.versions()].find((v) => parseVariants(v)?.ran === scenario);
}

/** Saves the editor's text for the experiment with the scenario `from`. If a text has been run, pass it as `ran`. */
export function saveVariants(from: string, text: string, ran = from): void {
  if (urlParams.embed) return;
  const version = findVariants(from);
  variantShelf.open(version);

  const base = parseVariants(version)?.base ?? from;
  variantShelf.save(text === base && ran === base ? "" : JSON.stringify({ base, ran, text }), version?.text);
}
