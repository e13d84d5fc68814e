import type { FunctionComponent } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { EmbedButton } from "../../shared/embed-button";
import { pageUrl } from "../../shared/site";
import { formatPosition, raftTrack } from "../course";
import { Frame } from "../frame";
import { SavedPlaces } from "../saved-place";
import { Strip } from "../strip";
import { actionsOf, nextAction } from "./actions";
import { Board } from "./board";
import { type Lesson, type RaftLessonProps, useLesson } from "./lesson";
import { formatPlace } from "./place";
import { Choice, Moves, Names } from "./story";

/** A Raft lesson: break the system, try fixes against that attack, and learn the name of the one that holds. */
export function RaftLesson(props: RaftLessonProps) {
  const lesson = useLesson(props);
  const { text, place, run, homework, hint, isPending } = lesson;
  const hasNews = place.phase === "run" && (place.moves.length > 0 || !!hint || isPending);
  const Slider = useSlider(lesson);
  const controls = (
    <>
      <EmbedButton key={formatPlace(place)} title={text.title} label="Embed" state={formatPlace(place)} />
      <LabLink lesson={lesson} />
    </>
  );
  return (
    <Frame
      position={positionOf(lesson)}
      title={place.phase === "named" ? text.summary.title : text.title}
      controls={!homework && controls}
      actions={actionsOf(lesson)}
      next={nextAction(lesson)}
      back={lesson.back}
      keySentence={Slider ? ["How much randomness is enough?", "open"] : keyOf(lesson)}
      figure={Slider ? <Slider /> : <Board lesson={lesson} />}
      stageClass={run.topics.includes("indexes") ? "aligned" : ""}
      strip={!homework && <Strip track={raftTrack} current={text} isSolved={place.isSolved} />}
      attention={place.phase === "choose" ? "choice" : hasNews ? "end" : "start"}
      changes={[place, lesson.result, hint, lesson.finishedBeats, isPending, lesson.isPlaying]}
    >
      {place.phase === "run" && <Moves lesson={lesson} />}
      {place.phase === "choose" && <Choice lesson={lesson} />}
      {place.phase === "named" && (
        <Names text={text} why={run.why} duplicate={lesson.view.duplicate}>
          <PracticeLink name={text.name} />
          <LabLink lesson={lesson} />
        </Names>
      )}
      <SavedPlaces saved={props.saved} shown={formatPlace(place)} />
    </Frame>
  );
}

/** Returns the figure that ends the lesson on random timeouts, once it is due and has been loaded. */
function useSlider({ text, place, run }: Lesson): FunctionComponent | undefined {
  const [loaded, setLoaded] = useState<{ Randomness: FunctionComponent }>();
  const hasRightFix = text.name === "04-nobody-wins" && run.holds;
  useLayoutEffect(() => {
    // If the download fails, the lesson ends with the cluster, as the others do.
    if (hasRightFix) import("./randomness").then(setLoaded, () => {});
  }, [hasRightFix]);
  return hasRightFix && place.phase === "named" ? loaded?.Randomness : undefined;
}

function positionOf({ text, homework }: Lesson): string {
  if (homework) return `Homework: lesson ${text.number}`;
  return raftTrack.entries.includes(text)
    ? formatPosition(raftTrack, text)
    : `Going further · Lesson ${text.number}`;
}

/** The first and last levels of practice on tables of logs for which a lesson prepares; see teach/logtable. */
const practiceLevels: Record<string, [number, number]> = {
  "06-wrong-winner": [1, 2],
  "07-leftover": [3, 4],
  "08-still-lost": [5, 6],
};

function PracticeLink({ name }: { name: string }) {
  const [first, last] = practiceLevels[name] ?? [];
  if (!first) return null;
  return (
    <p>
      <a href={pageUrl("logs", `practice=${first}&upto=${last}`)}>Practice on new sets of logs</a>
    </p>
  );
}

/** Opens the run in the lab, at the moment that the figure shows. */
function LabLink({ lesson }: { lesson: Lesson }) {
  return (
    <a class="link-button lab-link" href={pageUrl("lab", lesson.view.link)}>
      Open in the lab
    </a>
  );
}

/** Returns the sentence above the figure, and its class: first the dare, and then the outcome. */
function keyOf({ page, place, run, view, result, decision }: Lesson): [string, string] {
  if (place.phase === "named") return [run.outcome, "good"];
  if (result === "broken") return [view.win?.text ?? run.outcome, "bad"];
  if (result === "held" && (!run.level || run.improves)) return [run.outcome, "good"];
  if (result === "held" && place.rival) return ["Your rule stops this attack too.", "good"];
  if (result === "held") return ["It stops this attack. Does it stop every attack?", "open"];
  if (decision) return [decision.text, "decision"];
  if (place.rival) return ["This attack breaks another rule. Does it break yours?", ""];
  if (place.run === 0) return [run.title, ""];

  const sentences = {
    you: place.isSolved ? "Bonus: can you break the rule you rejected?" : "Can you break this rule?",
    show: page.runs[0]?.level ? "This time, we make the moves." : "Same moves, new rule. Does it hold?",
    replay: `${place.isOwnAttack ? "Your" : "The same"} attack, new rule. Does it hold?`,
    counter: "Not so fast. Here’s our attack on it.",
  };
  return [sentences[place.source], ""];
}
