// The text beside the figure, for each phase of a lesson.
import type { ComponentChildren } from "preact";
import { describeMessages } from "../../shared/figure/scene";
import { Icon } from "../../shared/figure/targets";
import { LinkBox } from "../../shared/link-box";
import { Prose } from "../../shared/prose";
import { lessonsUrl, pageUrl } from "../../shared/site";
import { LessonBugs } from "../bugs";
import { Hint } from "../frame";
import { LecturerNotes } from "../lecturer";
import type { LessonText } from "../text-types";
import { hintedMove } from "./board";
import type { Lesson } from "./lesson";
import { describeMove, formatMoves, parseMove } from "./moves";
import { begin, fixesOf, withMove } from "./place";
import { endOf, messagesOf } from "./playback";

/** The rule that is under attack, a sentence for each move, and what the learner should know now. */
export function Moves({ lesson }: { lesson: Lesson }) {
  const { text, page, place, run, result, homework } = lesson;
  const solution = result === "broken" ? place.moves : lesson.solution;
  return (
    <>
      {place.run > 0 && (
        <p class="story-rule">
          <small>{page.question}</small> {run.title}
        </p>
      )}
      {place.rival > 0 && <p class="soft">This attack breaks the rule “{page.runs[place.rival]?.title}”</p>}
      {place.run === 0 && !result && <Prose blocks={text.intro} />}
      <Steps lesson={lesson} />
      <Advice lesson={lesson} />
      {result === "broken" && place.source === "you" && <Score lesson={lesson} />}
      {solution && homework > 0 && (
        <LinkBox
          label={`${result === "broken" ? "Done" : "You’ve solved this before"}. Hand in this link:`}
          url={handInUrl(lesson, solution)}
        />
      )}
      {(result === "broken" || (result === "held" && (!run.level || run.improves))) && !homework && (
        <p>
          {result === "broken" && run.level && <b>{run.outcome} </b>}
          {run.why}
        </p>
      )}
    </>
  );
}

function handInUrl({ text, homework }: Lesson, moves: readonly string[]): string {
  const params = `${text.name}&homework=${homework}&moves=${formatMoves(moves)}`;
  return new URL(lessonsUrl(params), location.href).href;
}

function Steps({ lesson }: { lesson: Lesson }) {
  const { page, place, run, view, finishedBeats, isPlaying, isOwnTurn, pendingMove } = lesson;
  const steps = (view.story ?? []).map(({ notes }, i, all) =>
    notes.filter((note) => i < all.length - 1 || note.beat < finishedBeats).map((note) => note.text),
  );
  const name = (move: string) => describeMove(move, page, run.level, place.source === "replay");

  let next = "";
  if (pendingMove) next = `${name(pendingMove)} …`;
  else if (isOwnTurn && !isPlaying) next = promptOf(lesson) + unaskedLeaderOf(lesson);
  if (steps.length === 0 && !next) return null;

  return (
    <ol class="story-steps">
      {steps.map((sentences, i) => (
        <li key={i} class={i === steps.length - 1 ? "current" : ""}>
          {sentences.join(" ") || `${name(place.moves[i] ?? "")} …`}
          {i === steps.length - 1 && !isPlaying && (
            <span class="visually-hidden"> {describeMessages(messagesOf(view.turn.beats))}</span>
          )}
        </li>
      ))}
      {next && <li class="next">{next}</li>}
    </ol>
  );
}

/** Returns the invitation to make a move. The first lessons also say how. */
function promptOf({ place, run, view }: Lesson): string {
  if (view.deadEnd) return "";
  const isFirst = place.moves.length === 0;
  if (isFirst && (place.run === 0 || run.firstPrompt)) {
    const prompt = run.firstPrompt ?? "Your move: tap a member or a client. You can win in MOVES moves.";
    return prompt.replace("MOVES", String(run.script?.length));
  }
  if (!view.offers?.includes("wait")) return "Your move.";
  const readsOvertake = run.level?.features?.includes("read-anywhere") && run.topics.includes("reads");
  const quick = readsOvertake ? "A fault or a read" : "A fault";
  return (
    run.waitPrompt ??
    `Time stands still. ${quick} would beat the messages. Any other move lets them arrive first.`
  );
}

/** Explains why a leader is not among the members at which a client can read. */
function unaskedLeaderOf({ place, view }: Lesson): string {
  if (place.moves.length === 0) return ""; // the opening has enough to read

  const reads = (view.offers ?? []).map((id) => parseMove(id)).filter((move) => move.icon === "read");
  const leader = endOf(view.turn.beats).members.find(
    (m) => m.role === "leader" && !reads.some((move) => move.member === m.name),
  );
  return leader && reads[0] && !view.deadEnd
    ? ` For now, ${reads[0].client} won’t read at ${leader.name}, which can’t reach a majority. Lesson 9 explains why.`
    : "";
}

/** A hint, a dead end, or a problem with the engine. */
function Advice({ lesson }: { lesson: Lesson }) {
  if (lesson.problem) {
    return (
      <p role="alert">
        That didn’t work because the engine has stopped: {lesson.problem}.{" "}
        <button type="button" class="link-button" onClick={lesson.tryAgain}>
          Try again
        </button>
      </p>
    );
  }

  if (lesson.isPlaying || lesson.isPending) return null;
  const advice = lesson.isOwnTurn && adviceOf(lesson);
  return advice && <Hint>{advice}</Hint>;
}

function adviceOf(lesson: Lesson): ComponentChildren {
  const { hint, run, view } = lesson;
  if (view.deadEnd) return `${view.deadEnd} Undo or start over.`;
  if (hint === "question") return run.hint;
  if (hint === "searching") return "Let’s see …";
  if (!hint) return unaskedAdviceOf(lesson);

  if (!hint.moves) return "We don’t know of an attack on this rule.";
  if (hint.undo > 0) {
    const moves = hint.undo > 1 ? `${hint.undo} moves` : "your last move";
    return `${view.later ?? hint.reason ?? ""} We can’t see a quick win from here. Undo ${moves} or start over.`;
  }
  const rest = hint.moves.length > 1 ? `You can win in ${hint.moves.length} moves.` : "That wins.";
  return `${hintedMove(lesson)?.text}. ${rest}`;
}

function unaskedAdviceOf({ place, view, go }: Lesson): ComponentChildren {
  if (view.later) return `${view.later} Undo to get back to this lesson’s problem.`;
  const hasJustRead = place.moves.at(-1)?.startsWith(`read ${view.witness} `);
  if (view.witness) return `Now let ${view.witness} ${hasJustRead ? "ask somebody else" : "find out"}.`;
  return (
    view.retryClient && (
      <>
        That’s not a win yet. A majority is still connected and would serve {view.retryClient} on a retry.{" "}
        <button type="button" class="link-button" onClick={() => go(withMove(place, "retry"))}>
          Play the retry
        </button>
      </>
    )
  );
}

/** Compares the learner's win with the shortest. */
function Score({ lesson: { place, run } }: { lesson: Lesson }) {
  const count = place.moves.length;
  const shortest = run.script?.length ?? 0;
  return (
    <p class={`story-note won${count <= shortest ? " best" : ""}`}>
      <Icon name="star" />
      <span>
        You broke it in {count} {count === 1 ? "move" : "moves"}.{" "}
        <small>{count <= shortest ? "There’s no shorter way." : `The shortest win takes ${shortest}.`}</small>
      </span>
    </p>
  );
}

/** The fixes, of which none is selected. One that has failed keeps its verdict. */
export function Choice({ lesson: { page, place, go } }: { lesson: Lesson }) {
  const isReplayed = fixesOf(page).every((i) => page.runs[i]?.level);
  return (
    <fieldset class="story-choice">
      <legend>{page.question}</legend>
      {fixesOf(page).map((i) => (
        <button key={i} type="button" onClick={() => go(begin(page, place, i, "replay"))}>
          {page.runs[i]?.title} {place.tried.includes(i) && <small>{page.runs[i]?.outcome}</small>}
        </button>
      ))}
      <p class="soft">
        Pick one to see whether it{" "}
        {isReplayed ? `stops ${place.isOwnAttack ? "your" : "that"} attack` : "holds"}.
      </p>
    </fieldset>
  );
}

/** The standard names for what the learner has found, and where to read more. */
export function Names({
  text,
  why,
  duplicate,
  children,
}: {
  text: LessonText;
  why: string;
  /** Points out a write that the figure shows as committed twice. */
  duplicate: string | undefined;
  children: ComponentChildren;
}) {
  return (
    <>
      <p class="story-rule kept">
        <small>Your rule</small> {text.rule}
      </p>
      <p>{why}</p>
      {duplicate && (
        <p>
          {duplicate} Raft alone doesn’t prevent that. See{" "}
          <a href={pageUrl("lessons", "cas-4-paid-twice")}>Paid twice</a>.
        </p>
      )}
      <Prose blocks={text.summary.blocks} />
      {children}
      <LessonBugs text={text} />
      <details class="notes">
        <summary>{text.reference.title}</summary>
        <Prose blocks={text.reference.blocks} />
        <LecturerNotes text={text} />
      </details>
    </>
  );
}
