// Generated positions: for practice with feedback, and as homework without.
import { useLayoutEffect, useState } from "preact/hooks";
import {
  type Attempt,
  balancedPrefix,
  type Feedback,
  hardestLevel,
  nobody,
  type Questions,
} from "../engine/logtable";
import type { Answers, Table } from "../engine/tables";
import { primaryAction } from "../lessons/frame";
import { useShortcuts } from "../lessons/shortcuts";
import type { TableDrawing } from "../shared/figure/log-table-layout";
import { LinkBox } from "../shared/link-box";
import { SavedWork } from "../shared/saved-work";
import type { Version } from "../shared/storage";
import { address, go, urlOf } from "./address";
import { drawTable, withFates, withReason, withRings, withRoomForNotes, withVotes } from "./drawings";
import { useResponse } from "./engine";
import { Explanation, Layout, WatchButton } from "./layout";
import { attemptOf, type Choices, QuestionForm } from "./questions";
import { type RunChoice, RunView } from "./run";
import { answerShelf } from "./saved";
import { nameOf } from "./table";

/** Reads a number from the address. Anything else gives `fallback`. */
const numberOr = (text: string | undefined, fallback: number) =>
  /^\d{1,9}$/.test(text ?? "") ? Number(text) : fallback;

const toLevel = (number: number) => Math.max(1, Math.min(number, hardestLevel));

const randomSeed = () => `${balancedPrefix}${1 + Math.floor(Math.random() * 999_999)}`;

const seedPattern = RegExp(`^${balancedPrefix}?\\d{1,9}$`);

/** A learner goes up a level after getting so many positions in a row right at the first try. */
const streakPerLevel = 2;

export function Practice() {
  const { practice, upto, seed: seedText } = address.value;
  const level = toLevel(numberOr(practice, 1));
  const lastLevel = Math.max(level, toLevel(numberOr(upto, hardestLevel)));
  const [firstSeed] = useState(randomSeed);
  const seed = seedText && seedPattern.test(seedText) ? seedText : firstSeed;
  const [streak, setStreak] = useState(0);

  // A shared link needs the seed.
  useLayoutEffect(() => {
    if (seedText === undefined) go({ practice, upto, seed }, "minor");
  }, [seedText]);

  const open = (newLevel: number, newStreak: number) => {
    setStreak(newStreak);
    go({ practice: String(newLevel), upto, seed: randomSeed() });
    scrollTo(0, 0);
  };
  const next = (wasRightAtOnce: boolean) => {
    if (!wasRightAtOnce) open(level, 0);
    else if (streak + 1 >= streakPerLevel && level < lastLevel) open(level + 1, 0);
    else open(level, streak + 1);
  };
  return <Position {...{ level, lastLevel, seed }} onLevel={(to) => open(to, 0)} onNext={next} />;
}

interface PositionProps {
  level: number;
  lastLevel: number;
  seed: string;
  onLevel: (level: number) => void;
  onNext: (wasRightAtOnce: boolean) => void;
}

/** What the learner has done with a position. */
interface Work {
  choices: Choices;
  /** The attempt that the learner has had checked. Any change withdraws it. */
  attempt?: Attempt | undefined;
  checks: number;
  /** The counterexample, which is on the screen while the address says so. */
  watched?: { choice: RunChoice; stepIndex: number } | undefined;
}

/** Reads choices from an address or a saved answer. */
function parseChoices(params: URLSearchParams): Choices {
  const safe = params.get("safe");
  return {
    ...(params.has("possible") && { isPossible: params.get("possible") === "true" }),
    winners: (params.get("winners")?.match(/\d/g) ?? []).map((number) => Number(number) - 1),
    safe: safe === null ? undefined : numberOr(safe, 0),
  };
}

function formatChoices({ isPossible, winners, safe }: Choices): string {
  const params = new URLSearchParams();
  if (isPossible !== undefined) params.set("possible", String(isPossible));
  if (winners.length > 0) params.set("winners", winners.map((member) => member + 1).join("."));
  if (safe !== undefined) params.set("safe", String(safe));
  return String(params);
}

/** Returns the work on a position, and a function that changes it. Only the choices outlast the page. */
function useWork(level: number, seed: string) {
  const position = `${level}.${seed}`;
  const shelf = answerShelf(position);
  const [shown, setShown] = useState<{ position: string; work: Work }>();
  const work: Work =
    shown?.position === position
      ? shown.work
      : { choices: parseChoices(new URLSearchParams(shelf.text)), checks: 0 };

  const setWork = (change: Partial<Work>) => {
    if (change.choices) shelf.save(formatChoices(change.choices), formatChoices(work.choices));
    setShown({ position, work: { ...work, ...change } });
  };
  return [work, setWork] as const;
}

function Position({ level, lastLevel, seed, onLevel, onNext }: PositionProps) {
  const [{ choices, attempt, checks, watched }, setWork] = useWork(level, seed);
  const response = useResponse({ kind: "practice", level, seed, ...(attempt && { attempt }) });
  const { table, asks, problem, isPending } = response;
  const { answers, feedback } = isPending ? { answers: undefined, feedback: undefined } : response;

  // After a reload, the address may name a run that is gone.
  useLayoutEffect(() => {
    if (!watched && address.value.run) go({ ...address.value, run: undefined }, "minor");
  }, [watched, address.value.run]);

  if (table && watched && address.value.run) {
    const onMove = (stepIndex: number) => setWork({ watched: { ...watched, stepIndex } });
    return <RunView table={table} {...watched} onMove={onMove} onClose={() => history.back()} />;
  }

  const change = (changed: Choices) => setWork({ choices: changed, attempt: undefined });
  const complete = asks && attemptOf(asks, choices);
  const check = () => {
    setWork({ attempt: complete, checks: checks + 1 });
    scrollTo(0, 0); // on a phone, the feedback is above the questions
  };
  const skip = { label: "Skip", press: () => onNext(false) };
  let actions = [primaryAction("Check", complete && check), skip];
  if (feedback && isRight(feedback)) actions = [primaryAction("Next table", () => onNext(checks === 1))];
  else if (feedback) actions = [primaryAction("Try again", () => setWork({ attempt: undefined })), skip];

  // The run has its own entry in the history, so that Back returns to this question.
  const watch = (choice: RunChoice) => {
    setWork({ watched: { choice, stepIndex: 0 } });
    go({ ...address.value, run: "counterexample" });
  };
  const choice = feedback && answers && counterexampleOf(feedback, answers);
  const below = (
    <Explanation
      statement={
        feedback?.statement ?? { claim: "", why: problem ?? "Each cell shows the term of an entry." }
      }
      tone={feedback && (isRight(feedback) ? "good" : "bad")}
    >
      {choice && <WatchButton onClick={() => watch(choice)}>Watch it happen</WatchButton>}
    </Explanation>
  );
  return (
    <Layout
      {...{ actions, below }}
      bar={<LevelMenu {...{ level, lastLevel, onLevel }} />}
      drawing={table && asks && drawPosition(table, asks, answers, feedback)}
      isBusy={isPending}
    >
      <Shortcuts />
      <h1>Your turn</h1>
      {table && asks && <QuestionForm {...{ table, asks, choices }} onChange={change} feedback={feedback} />}
    </Layout>
  );
}

/** Installs the key for the presenter theme. A run has its own shortcuts. */
function Shortcuts() {
  useShortcuts({});
  return null;
}

const isRight = ({ wrong }: Feedback) => !wrong.possible && !wrong.winners && !wrong.safe;

/** Returns the run that refutes a wrong answer. If the truth is a "can't", there is none. */
function counterexampleOf({ wrong, member, marked }: Feedback, answers: Answers): RunChoice | undefined {
  if (wrong.possible) return answers.hasHistory ? { kind: "history" } : undefined;

  const prospects = answers.future?.members[member];
  if (wrong.winners) return prospects?.isWinner ? { kind: "future", member } : undefined;
  return prospects?.hasRun && marked[0] ? { kind: "future", member, entry: marked[0] } : undefined;
}

/** After a wrong answer, the table shows only what refutes it. After a right one, it shows all that was asked. */
function drawPosition(
  table: Table,
  asks: Questions,
  answers: Answers | undefined,
  feedback: Feedback | undefined,
): TableDrawing {
  const plain = withRoomForNotes(drawTable(table));
  if (answers?.reason) return withReason(plain, answers.reason, answers.majority);
  if (!answers?.future || !feedback) return plain;

  const { future } = answers;
  if (isRight(feedback)) {
    const drawing = asks.safe ? withFates(plain, future) : plain;
    return asks.winners ? withVotes(drawing, future) : drawing;
  }
  const marked = withRings(plain, feedback.marked, "wrong");
  return feedback.member === nobody ? marked : withVotes(marked, future, feedback.member);
}

function LevelMenu({ level, lastLevel, onLevel }: Pick<PositionProps, "level" | "lastLevel" | "onLevel">) {
  return (
    <select aria-label="Level" value={level} onChange={(event) => onLevel(Number(event.currentTarget.value))}>
      {Array.from({ length: lastLevel }, (_, i) => (
        <option key={i} value={i + 1}>
          Practice, level {i + 1} of {lastLevel}
        </option>
      ))}
    </select>
  );
}

/** A student's own position. The answers are in the address, which the student hands in, and are also saved. */
export function Homework({ seed }: { seed: string }) {
  const { winners, safe } = address.value;
  const { table, asks, problem, isPending } = useResponse({ kind: "practice", level: hardestLevel, seed });

  const shelf = answerShelf(`homework.${seed}`);
  const choices = parseChoices(new URLSearchParams({ ...(winners && { winners }), ...(safe && { safe }) }));
  const text = formatChoices(choices);
  const show = (answer: string) =>
    go({ homework: seed, ...Object.fromEntries(new URLSearchParams(answer)) }, "minor");
  const change = (changed: Choices) => {
    shelf.save(formatChoices(changed), text);
    show(formatChoices(changed));
  };
  const open = (version: Version) => {
    shelf.save(version.text);
    show(version.text);
  };

  // The lecturer's link has no answers, so it leads back to the saved ones.
  useLayoutEffect(() => {
    const saved = text === "" && shelf.text;
    if (saved) show(formatChoices(parseChoices(new URLSearchParams(saved))));
  }, [seed, text]);

  const why = problem ?? "These logs can occur. Each cell shows the term of an entry.";
  return (
    <Layout
      actions={[]}
      bar={<b>Your table, number {seed}</b>}
      drawing={table && drawTable(table)}
      below={<Explanation statement={{ claim: "", why }} />}
      isBusy={isPending}
    >
      <h1>Homework</h1>
      {table && asks && <QuestionForm {...{ table, asks, choices }} onChange={change} />}
      {asks && attemptOf(asks, choices) && <LinkBox label="Hand in this link" url={urlOf(address.value)} />}
      <SavedWork
        title="Other saved answers"
        shelf={shelf}
        versions={shelf.watch().filter((version) => version.text !== text)}
        shown={text}
        describe={describeAnswer}
        onOpen={open}
      />
    </Layout>
  );
}

function describeAnswer({ text }: Version): string {
  const { winners, safe } = parseChoices(new URLSearchParams(text));
  return `Can win: ${winners.map(nameOf).join(", ") || "?"}. Safe entries: ${safe ?? "?"}.`;
}
