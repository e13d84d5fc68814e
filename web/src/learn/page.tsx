import { pageUrl } from "../shared/site";
import { SiteFooter, SiteHeader } from "../shared/site-header";
import { KnownBugs } from "./bugs";
import { Courses } from "./courses";
import { Practice } from "./practice";
import { Questions } from "./questions";

/** The index of everything that teaches. */
export function LearnPage() {
  return (
    <>
      <SiteHeader current="Learn" />
      <main class="learn">
        <h1>Learn Raft and compare-and-swap</h1>
        <p class="lede">
          Take a course, or skip to the <a href={pageUrl("learn", "questions")}>questions</a>,{" "}
          <a href={pageUrl("learn", "practice")}>practice</a>, or{" "}
          <a href={pageUrl("learn", "bugs")}>known bugs</a>.
        </p>
        <Courses />
        <Questions />
        <Practice />
        <KnownBugs />
      </main>
      <SiteFooter />
    </>
  );
}
