import { downloadProgress } from "../shared/loading";
import { SiteHeader } from "../shared/site-header";
import { type Question, questions } from "./questions";
import { urlParams } from "./url-params";

const pastime = questions.find(({ name }) => name === "split-brain");

/** What the lab shows until its engine has arrived. */
export function Loading({ question }: { question: Question | undefined }) {
  return (
    <>
      {!urlParams.embed && <SiteHeader current="Lab" />}
      <main class="loading">
        <h1>{question?.title ?? "The lab is starting …"}</h1>
        {question && <p>{question.answer}</p>}
        <label class="soft">
          Loading the simulator <progress value={downloadProgress.value} />
        </label>
        {!question && !urlParams.embed && (
          <p>
            While you wait: <b>{pastime?.title}</b> {pastime?.answer}
          </p>
        )}
      </main>
    </>
  );
}
