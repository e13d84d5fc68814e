import { loadRecordings } from "../articles/recordings";
import { startArticles } from "../articles/start";
import type { Page } from "../engine/bug-page";
import { BugPage, relatedBugs } from "./page";
import { narratives } from "./texts";

/** teach/internal/bugsgen writes these files during the build. */
const recordings = import.meta.glob<Page>("../../engine/bugs/*.json", { import: "default" });

export function startBugs(root: HTMLElement): void {
  startArticles(root, "bugs", async (name) => {
    const bug = narratives.find((b) => b.name === name);
    if (!bug) return undefined;

    const pageOf = await loadRecordings(recordings, [bug, ...relatedBugs(bug)]);
    return { title: bug.title, page: <BugPage bug={bug} pageOf={pageOf} /> };
  });
}
