import { type ComponentChildren, Fragment, render } from "preact";
import { LoadFailure, replayEarlyClick } from "../shared/loading";
import { NotFound } from "../shared/message-page";
import { registerServiceWorker } from "../shared/offline";
import { applyFigureOnly, currentSubpage, pageUrl } from "../shared/site";
import { applyTheme } from "../shared/theme";
import type { Section } from "./article";

/** Loads the article with a name, or returns undefined if there is none. */
type Loader = (name: string) => Promise<{ title: string; page: ComponentChildren } | undefined>;

/** Renders the article that the URL names into `root`. Without a name, it forwards to the list on Learn. */
export function startArticles(root: HTMLElement, section: Section, load: Loader): void {
  applyTheme();
  applyFigureOnly();

  const show = async () => {
    const address = location.href;
    const [name = ""] = currentSubpage(section).split("&");
    if (name === "") return location.replace(pageUrl("learn", section));

    const article = await load(name);
    if (location.href !== address) return; // the reader has moved on meanwhile

    document.title = `${article?.title ?? "Not found"} · Castaway`;
    const page = article?.page ?? <NotFound section={section} name={name} />;
    render(<Fragment key={address}>{page}</Fragment>, root);
    replayEarlyClick();
  };

  const onFailure = () => render(<LoadFailure />, root);
  addEventListener("hashchange", () => void show().then(() => scrollTo(0, 0), onFailure));
  show().then(registerServiceWorker, onFailure);
}
