import { renderToString } from "preact-render-to-string";
import type { Subpage } from "../../build/subpages";
import { byName } from "../articles/recordings";
import { BugPage } from "../bugs/page";
import { narratives } from "../bugs/texts";
import { DocsLayout } from "../docs/layout";
import type { DocsPage, NavSection } from "../docs/types";
import type { Page } from "../engine/bug-page";
import type { Page as TaskData } from "../engine/exercise";
import type { Page as QuestionData } from "../engine/question-page";
import type { Page as RaftPage } from "../engine/raft-page";
import { FrontPage } from "../front/front";
import { type Question, questions } from "../lab/questions";
import { LearnPage } from "../learn/page";
import { TaskPage } from "../lessons/cas/page";
import { CheckerLesson } from "../lessons/checker/page";
import { checkerLesson } from "../lessons/course";
import { lessons } from "../lessons/lessons";
import { RaftLesson } from "../lessons/raft/page";
import type { LessonText, TaskEntry } from "../lessons/text-types";
import { tasks } from "../lessons/texts";
import { QuestionPage } from "../questions/page";
import type { Span } from "../shared/prose";

/** Returns the initial content of an HTML file, or "" if only its script can decide what it shows. */
export function prerender(fileName: string): string {
  if (fileName === "index.html") return renderToString(<FrontPage />);
  if (fileName === "learn.html") return renderToString(<LearnPage />);
  return "";
}

/** Returns the HTML of a page of the documentation. */
export function prerenderDocs(page: DocsPage, navigation: NavSection[]): string {
  return renderToString(<DocsLayout page={page} navigation={navigation} />);
}

/** Returns the prerendered HTML and metadata of the page of every bug, lesson, exercise and question. */
export function subpages(): Subpage[] {
  return [
    ...bugSubpages(),
    ...lessons.map(lessonSubpage),
    checkerSubpage(),
    ...tasks.map(taskSubpage),
    ...questions.map(questionSubpage),
  ];
}

const questionPageOf = byName(
  import.meta.glob<QuestionData>("../../engine/questions/*.json", { import: "default", eager: true }),
);

function questionSubpage(question: Question): Subpage {
  return {
    page: "questions",
    name: question.name,
    title: question.title,
    description: question.answer,
    search: { topic: "", text: `${question.name} ${question.topic.title}` },
    html: renderToString(<QuestionPage question={question} pageOf={questionPageOf} />),
  };
}

function checkerSubpage(): Subpage {
  const { name, title, objective, rule = "", ruleName = "" } = checkerLesson;
  return {
    page: "lessons",
    name,
    title,
    description: objective,
    search: { topic: ruleName, text: rule },
    html: renderToString(<CheckerLesson />),
  };
}

const plainText = (spans: readonly Span[]) => spans.map((span) => span.text).join("");

const bugPageOf = byName(
  import.meta.glob<Page>("../../engine/bugs/*.json", { import: "default", eager: true }),
);

/** Prerenders one page for each known bug. */
function bugSubpages(): Subpage[] {
  return narratives.map((bug) => {
    const { name, title, violation } = bug;
    const page = bugPageOf(name);
    return {
      page: "bugs",
      name,
      title,
      description: `${violation} ${plainText(page.intro)}`,
      search: {
        topic: name,
        text: `Wrong: ${plainText(page.wrong.rule)} Right: ${plainText(page.right.rule)}`,
      },
      html: renderToString(<BugPage bug={bug} pageOf={bugPageOf} />),
    };
  });
}

const raftPages = import.meta.glob<RaftPage>("../../engine/lessons/*.json", {
  import: "default",
  eager: true,
});

/** Prerenders the opening of one lesson. */
function lessonSubpage(text: LessonText): Subpage {
  const page = raftPages[`../../engine/lessons/${text.name}.json`] as RaftPage;
  const topic = text.summary.title.replace(/^You just \w+ /, "");
  const paragraphs = text.summary.blocks.flatMap((block) => block.items.map(plainText));
  return {
    page: "lessons",
    name: text.name,
    title: text.title,
    description: text.objective,
    search: { topic, text: [text.rule, ...paragraphs].join(" ") },
    html: renderToString(<RaftLesson text={text} page={page} />),
  };
}

const taskPages = import.meta.glob<TaskData>("../../engine/lessons/tasks/*.json", {
  import: "default",
  eager: true,
});

/** Prerenders the opening of a compare-and-swap level or an exercise. */
function taskSubpage({ name, title, objective }: TaskEntry): Subpage {
  const page = taskPages[`../../engine/lessons/tasks/${name}.json`] as TaskData;
  const { invents, keep, passed = [] } = page.text;
  return {
    page: "lessons",
    name,
    title,
    description: objective || String(page.text.about?.[0]).replaceAll("`", ""),
    search: { topic: invents, text: [keep?.text, ...passed].join(" ").replace(/[`*]/g, "") },
    html: renderToString(<TaskPage name={name} page={page} />),
  };
}
