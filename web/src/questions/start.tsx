import { loadRecordings } from "../articles/recordings";
import { startArticles } from "../articles/start";
import { isSingleFile } from "../engine/load";
import type { Page } from "../engine/question-page";
import { questions } from "../lab/questions";
import { currentSubpage, isLabAddress, pageUrl } from "../shared/site";
import { QuestionPage, relatedQuestions } from "./page";

/** wasm/internal/lab/questionpage writes these files during the build. */
const recordings = import.meta.glob<Page>("../../engine/questions/*.json", { import: "default" });

export function startQuestions(root: HTMLElement): void {
  // Links such as questions/NAME.html?embed=cluster ask for the question in the lab.
  const { search, hash } = location;
  if (!isSingleFile() && isLabAddress(search, hash)) {
    const fragment = isLabAddress("", hash) ? hash : `#q=${currentSubpage("questions")}`;
    location.replace(`${pageUrl("lab")}${search}${fragment}`);
    return;
  }

  startArticles(root, "questions", async (name) => {
    const question = questions.find((q) => q.name === name);
    if (!question) return undefined;

    const pageOf = await loadRecordings(recordings, [question, ...relatedQuestions(question)]);
    return { title: question.title, page: <QuestionPage question={question} pageOf={pageOf} /> };
  });
}
