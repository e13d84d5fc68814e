import type { RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Cluster } from "../../engine/play";
import type { Page, Run, Step } from "../../engine/raft-page";
import { EmbedButton } from "../../shared/embed-button";
import { Logs } from "../../shared/figure/logs";
import { Scene, type SceneProps } from "../../shared/figure/scene";
import { pageUrl, rulesUrl } from "../../shared/site";
import { useMediaQuery } from "../../shared/size";
import { presenter } from "../../shared/theme";
import { coreLessons, lessons } from "../lessons";
import { markCompleted } from "../progress";
import { useShortcuts } from "../shortcuts";
import type { LessonText } from "../text-types";
import { FreeMoves, type FreeRun, useFreeRun } from "./free";
import { formatPlace, opening, type Place, placeAfter, placeBefore } from "./place";
import { endOf, usePlayback } from "./playback";
import { Choice, Moves, Names } from "./story";
import { Strip } from "./strip";

interface RaftLessonProps {
  text: LessonText;
  page: Page;
  initial?: Place;
  onPlace?: (place: Place) => void;
  /** A student's seed. In homework, the learner causes the harm without guidance, and hands in a link. */
  homework?: number;
}

/** Follows the learner through a lesson, and returns what to show and what the two buttons do. */
function useLesson({ text, page, initial = opening, onPlace, homework = 0 }: RaftLessonProps) {
  const [{ place, start }, setState] = useState<{ place: Place; start?: Cluster | undefined }>({
    place: initial,
  });
  const run = page.runs[place.phase === "choose" ? 0 : place.run] as Run;
  const step = run.steps[place.step] as Step;
  const free = useFreeRun(page, place, homework);
  const playback = usePlayback(free?.position?.turn ?? step.turn, free ? free.start : start);

  const go = (to: Place) => {
    const isMove = to.phase === "play" && to.step === place.step + 1;
    setState({ place: to, start: isMove ? endOf(step.turn) : undefined });
    if (to.phase === "named") markCompleted(text.name);
    onPlace?.(to);
  };
  const after = placeAfter(page, place);
  const before = homework && place.moves.length === 0 ? undefined : placeBefore(page, place);
  const next = () => {
    if (playback.isPlaying) playback.skip();
    else if (after) go(after);
    else location.assign(nextPage(text).url);
  };

  // A move's sentence, and the verdict, wait until its messages have arrived.
  const shown = place.step - (playback.isPlaying && !free ? 1 : 0);
  const isOver = shown === page.moves.length && place.phase !== "free";
  return { ...playback, place, run, step, free, shown, isOver, go, next, back: before && (() => go(before)) };
}

type LessonState = ReturnType<typeof useLesson>;

/** A Raft lesson: break the system, try fixes with the same moves, and learn the name of the one that holds. */
export function RaftLesson(props: RaftLessonProps) {
  const { text, page, homework } = props;
  const lesson = useLesson(props);
  const { place, run, picture, next, back } = lesson;
  useShortcuts({ next: place.phase === "free" ? undefined : next, back });
  const story = useRef<HTMLDivElement>(null);
  useAttention(story, place.phase, lesson.shown);

  // Aligned logs replace those of the figure.
  const isNarrow = useMediaQuery("(max-width: 1000px)");
  const aligned = run.topics.includes("indexes") && <AlignedLogs cluster={picture.cluster} />;
  const { sentence, tone } = keyOf(lesson, homework);
  return (
    <div class="invent">
      <Header {...props} lesson={lesson} />
      <main>
        <div class="story" ref={story}>
          {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it can scroll. */}
          <section class="story-text" aria-label="The lesson" aria-live="polite" tabIndex={0}>
            <h1>{place.phase === "named" ? text.summary.title : text.title}</h1>
            <Text {...props} lesson={lesson} />
          </section>
          <div class="story-buttons">
            {!homework && (
              <button type="button" onClick={next} class={`primary-button${lesson.isPlaying ? " busy" : ""}`}>
                {buttonLabel(text, page, lesson)}
              </button>
            )}
            {back && (
              <button type="button" class="link-button" onClick={back}>
                Back
              </button>
            )}
          </div>
        </div>
        <section class={`story-stage${aligned ? " aligned" : ""}`} aria-label="The run">
          <p class={`story-key ${tone}`} role="status">
            {sentence}
          </p>
          <Scene
            {...picture}
            {...(place.phase === "named" && { messages: [] })}
            {...cardsOf(lesson)}
            {...(aligned && { cluster: { ...picture.cluster, indexes: [] }, rows: 1 })}
            zoom={presenter.value && !isNarrow ? 1.15 : 1}
          />
          {aligned}
        </section>
      </main>
      {!homework && <Strip current={text} isSolved={run.isRemedy && place.phase !== "play"} />}
    </div>
  );
}

function Header({ text, homework, lesson }: RaftLessonProps & { lesson: LessonState }) {
  const { place } = lesson;
  const where = coreLessons.includes(text)
    ? `Invent Raft · Lesson ${text.number} of ${coreLessons.length}`
    : `Going further · Lesson ${text.number}`;
  return (
    <header class="site-header">
      <a class="brand" href={pageUrl("front")}>
        cas<b>taway</b>
      </a>
      <a class="back" href={pageUrl("lessons")} title="All lessons">
        {homework ? `Homework: lesson ${text.number}` : where}
      </a>
      {!homework && (
        <div class="controls">
          <EmbedButton key={formatPlace(place)} title={text.title} label="Embed" state={formatPlace(place)} />
          <LabLink lesson={lesson} />
        </div>
      )}
    </header>
  );
}

/** Opens the run in the lab, at the moment that the figure shows. */
function LabLink({ lesson: { run, step, free } }: { lesson: LessonState }) {
  const link = `${free?.link?.slice(1) ?? run.link}&at=${((free?.end ?? step.end) / 1e9).toFixed(9)}s`;
  return (
    <a class="link-button lab-link" href={pageUrl("lab", link)}>
      Open in the lab
    </a>
  );
}

function Text({ text, page, homework, lesson }: RaftLessonProps & { lesson: LessonState }) {
  const { place, run, free, go } = lesson;
  const freeButton = (label: string) => (
    <button type="button" class="link-button" onClick={() => go({ ...place, phase: "free" })}>
      {label}
    </button>
  );

  switch (place.phase) {
    case "play":
      return (
        <>
          <Moves text={text} run={run} page={page} count={lesson.shown} />
          {place.run + place.step === 0 && !coreLessons.includes(text) && freeButton("Make your own moves")}
        </>
      );
    case "choose":
      return (
        <Choice
          page={page}
          place={place}
          onPick={(fix) => go({ ...place, run: fix })}
          onEnter={lesson.next}
        />
      );
    case "named":
      return (
        <Names text={text}>
          {freeButton("Try to break it again")}
          <LabLink lesson={lesson} />
        </Names>
      );
    case "free":
      return (
        <>
          <FreeMoves
            run={free}
            extra={homework ? page.moves : undefined}
            isPlaying={lesson.isPlaying}
            onMoves={(...moves) => go({ ...place, moves: [...(free as FreeRun).moves, ...moves] })}
          />
          {place.run === 0 && <Moves text={text} run={run} page={page} count={0} />}
          <p class="soft">
            {run.topics.includes("leaders") &&
              !run.topics.includes("timers") &&
              "Nobody asks for votes until you say so. "}
            {place.run > 0 &&
              text.number < coreLessons.length &&
              "The safety rules of the later lessons apply already."}
          </p>
        </>
      );
  }
}

function AlignedLogs({ cluster }: { cluster: Cluster }) {
  const rows = cluster.members.map((m) => ({
    commit: 0,
    ...m,
    log: (m.log ?? []).map((e) => ({ term: 0, ...e })),
  }));
  return <Logs rows={rows} minIndexes={2} progress />;
}

/** Returns the sentence above the figure: first the dare, and then the outcome. */
function keyOf(
  { place, run, free, isOver, isPlaying }: LessonState,
  homework = 0,
): { sentence: string; tone: string } {
  const { goals = [], harm } = free?.position ?? {};
  if (homework)
    return {
      sentence: goals.map((goal) => goal.text).join(" "),
      tone: free?.grade?.reason === "" ? "good" : "",
    };
  if (harm && !isPlaying) return { sentence: harm, tone: "bad" };
  if (isOver) return { sentence: run.outcome, tone: run.isRemedy ? "good" : "bad" };
  if (place.run === 0) return { sentence: run.title, tone: "" };
  return {
    sentence:
      place.phase === "free"
        ? "Your moves. Can you get a wrong answer?"
        : "Same moves, new rule. Does it hold?",
    tone: "",
  };
}

/** Returns the clients' captions, and enough rows for all their requests, so that the figure does not shift. */
function cardsOf({ run, place, isOver }: LessonState): Pick<SceneProps, "captions" | "rows"> {
  if (place.phase === "free") return {};
  const captions: SceneProps["captions"] = {};
  for (const { name, wish, ending, isServed } of run.cards) {
    // A client that was served in a failed run has no reason to smile.
    const tone = run.isRemedy ? "yes" : isServed ? "request" : "harm";
    captions[name] = isOver ? { text: ending, tone } : { text: wish };
  }
  const { clients = [] } = endOf((run.steps.at(-1) as Step).turn);
  return { captions, rows: Math.max(1, ...clients.map((c) => c.requests?.length ?? 0)) };
}

function buttonLabel(text: LessonText, page: Page, { place, run, shown }: LessonState): string {
  if (place.phase === "choose") return "Replay with this rule";
  if (place.phase !== "play") return place.run === 0 ? "Follow our moves" : nextPage(text).label;
  const ending = run.isRemedy ? "Keep this rule" : place.run === 0 ? "Find a fix" : "Try another rule";
  return page.moves[shown]?.text ?? ending;
}

/** Returns what follows a lesson. */
function nextPage(text: LessonText): { label: string; url: string } {
  if (text === coreLessons.at(-1)) return { label: "Write Figure 2", url: rulesUrl() };
  const next = lessons[lessons.indexOf(text) + 1];
  if (next?.track !== "raft") return { label: "All lessons", url: pageUrl("lessons") };
  return { label: `Next: ${next.title}`, url: pageUrl("lessons", next.name) };
}

/** Scrolls the newest text into view, and keeps the focus where the next key press is needed. */
function useAttention(story: RefObject<HTMLElement | null>, phase: Place["phase"], shown: number): void {
  const isFirst = useRef(true);
  useLayoutEffect(() => {
    const find = (selector: string) => story.current?.querySelector<HTMLElement>(selector);
    const box = find(".story-text");
    box?.scrollTo(0, phase === "play" && shown > 0 ? box.scrollHeight : 0);

    if (!isFirst.current && phase === "choose") find(":checked")?.focus();
    else if (!isFirst.current && document.activeElement === document.body) {
      find(phase === "free" ? ".story-text" : ".primary-button")?.focus();
    }
    isFirst.current = false;
  }, [story, phase, shown]);
}
