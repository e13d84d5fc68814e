// The learner's place in a lesson is a set of URL parameters. It's saved in the browser and used by embedded figures.
import { signal } from "@preact/signals";
import { SavedWork } from "../shared/saved-work";
import type { Shelf, Version } from "../shared/storage";
import { lessonShelf } from "./progress";

export interface SavedPlace {
  /** The saved place. It might be from another version of the lesson. */
  params: URLSearchParams;
  /** An embedded figure has no shelf. */
  shelf?: Shelf;
  /** Whether any work had been saved when the page was opened. */
  isReturning?: boolean;
}

/** Counts how often the learner has chosen a version, after which the lesson has to be rendered from scratch. */
export const reopenings = signal(0);

/** Returns the place in the lesson `name`. An embedded figure takes it from its link, and saves none. */
export function savedPlace(name: string, link: URLSearchParams): SavedPlace {
  if (document.documentElement.hasAttribute("data-figure")) return { params: link };

  const shelf = lessonShelf(name);
  return { params: new URLSearchParams(shelf.text), shelf, isReturning: shelf.versions().length > 0 };
}

/** Lets a returning learner switch versions or begin again. `shown` is the place on the screen. */
export function SavedPlaces({ saved, shown }: { saved: SavedPlace | undefined; shown: string }) {
  const { shelf, isReturning } = saved ?? {};
  const versions = shelf?.watch() ?? [];
  if (!shelf || (!isReturning && versions.length < 2)) return null;

  const open = (text: string) => {
    shelf.save(text);
    reopenings.value++;
  };
  return (
    <SavedWork title="Saved work" {...{ shelf, versions, shown, describe }} onOpen={({ text }) => open(text)}>
      <button type="button" onClick={() => open("")}>
        Begin again
      </button>
    </SavedWork>
  );
}

/** Names a place by the learner's typed answer, or else by their moves. */
function describe({ text }: Version): string {
  const params = new URLSearchParams(text);
  try {
    const place = params.has("place") ? JSON.parse(params.get("place") ?? "") : undefined;
    const typed = place?.typed.flatMap((line: { text: string }) => line.text || []).join("; ");
    const moves: string[] = place?.moves ?? params.get("moves")?.match(/[^.,]+/g) ?? [];
    if (params.has("puzzle")) return `Puzzle ${Number(params.get("puzzle")) + 1}`;
    return typed || moves.join(", ").replaceAll("-", " ") || "No moves yet";
  } catch {
    return `Unreadable: ${params.get("place")?.slice(0, 500)}`;
  }
}
