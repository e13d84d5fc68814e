import type { ComponentChildren } from "preact";
import { pageUrl } from "./site";
import { SiteFooter, SiteHeader } from "./site-header";

/** A page of Learn that has only a few sentences. */
export function MessagePage({ children }: { children: ComponentChildren }) {
  return (
    <>
      <SiteHeader current="Learn" />
      <main class="message-page">{children}</main>
      <SiteFooter />
    </>
  );
}

const kinds = { lessons: "lesson", questions: "question", bugs: "known bug" };

/** The page for a link that names a lesson, a question, or a bug that doesn't exist. */
export function NotFound({ section, name }: { section: keyof typeof kinds; name: string }) {
  const kind = kinds[section];
  return (
    <MessagePage>
      <div role="alert">
        <h1>
          There is no {kind} “{name}”.
        </h1>
        <p>
          The link might be mistyped or outdated. You’ll find{" "}
          <a href={pageUrl("learn", section === "lessons" ? "" : section)}>all {kind}s</a> under Learn.
        </p>
      </div>
    </MessagePage>
  );
}
