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

/** The page for a link that names a lesson or a bug that doesn't exist. */
export function NotFound({ kind, name }: { kind: "lesson" | "known bug"; name: string }) {
  return (
    <MessagePage>
      <div role="alert">
        <h1>
          There is no {kind} “{name}”.
        </h1>
        <p>
          The link might be mistyped or outdated. You’ll find{" "}
          <a href={pageUrl("learn", kind === "lesson" ? "" : "bugs")}>all {kind}s</a> under Learn.
        </p>
      </div>
    </MessagePage>
  );
}
