import { render } from "preact";
import type { Page } from "../engine/bug-page";
import { LoadFailure, replayEarlyClick } from "../shared/loading";
import { NotFound } from "../shared/message-page";
import { registerServiceWorker } from "../shared/offline";
import { applyFigureOnly, currentSubpage, pageUrl } from "../shared/site";
import { applyTheme } from "../shared/theme";
import { BugPage } from "./page";

/** Loaders of the pages' data, which teach/internal/bugsgen writes during the build. */
const pages = import.meta.glob<Page>("../../engine/bugs/*.json", { import: "default" });

/** Renders into `root` the page of the known bug that the URL names. Without a name, it forwards to Learn. */
export function startBugs(root: HTMLElement): void {
  applyTheme();
  applyFigureOnly();
  const show = async () => {
    const name = currentSubpage("bugs");
    if (name === "") return location.replace(pageUrl("learn", "bugs"));

    const page = await pages[`../../engine/bugs/${name}.json`]?.();
    if (name !== currentSubpage("bugs")) return; // the reader has moved on meanwhile
    document.title = `${page?.title ?? "Bugs"} · Castaway`;
    render(
      page ? <BugPage key={name} name={name} page={page} /> : <NotFound kind="known bug" name={name} />,
      root,
    );
    replayEarlyClick();
  };
  const onFailure = () => render(<LoadFailure />, root);
  addEventListener("hashchange", () => void show().then(() => scrollTo(0, 0), onFailure));
  show().then(registerServiceWorker, onFailure);
}
