import { SiteHeader } from "../shared/site-header";
import type { Question } from "./questions";
import { urlParams } from "./url-params";

/** What the lab shows until its engine has arrived. The HTML of a question's page has this too. */
export function Loading({ question }: { question: Question | undefined }) {
  return (
    <>
      {!urlParams.embed && <SiteHeader current="Lab" />}
      <main class="loading">
        <h1>{question?.title ?? "The lab is starting …"}</h1>
        {question && (
          <>
            <p>{question.answer}</p>
            <p class="soft">A simulated cluster is about to show that …</p>
          </>
        )}
      </main>
    </>
  );
}
