import { Article, neighborsOf } from "../articles/article";
import { Demo } from "../articles/demo";
import type { Page } from "../engine/question-page";
import { type Question, questions } from "../lab/questions";
import { QuestionFigure } from "./figure";
import { QuestionPicture } from "./picture";

export function relatedQuestions(question: Question): Question[] {
  const sameTopic = questions.filter((other) => other.topic === question.topic);
  return neighborsOf(question, sameTopic);
}

/** The article that answers a question. `pageOf` returns the recording of this question or of a related one. */
export function QuestionPage({ question, pageOf }: { question: Question; pageOf: (name: string) => Page }) {
  const { stills, proof } = pageOf(question.name);
  const slides = stills.map((still) => ({
    title: still.title,
    text: still.text,
    figure: <QuestionFigure still={still} isAboutStore={question.isAboutStore} />,
    link: `q=${question.name}`,
    at: still.at,
  }));
  const related = relatedQuestions(question).map((other) => ({
    name: other.name,
    title: other.title,
    picture: <QuestionPicture page={pageOf(other.name)} isAboutStore={other.isAboutStore} />,
  }));

  return (
    <Article
      section="questions"
      group={question.topic.title}
      title={question.title}
      summary={question.answer}
      related={related}
    >
      <Demo slides={slides} proof={proof} />
    </Article>
  );
}
