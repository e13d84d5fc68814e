// What the page says about a table that the visitor has entered.
import type { ComponentChildren } from "preact";
import {
  type Cell,
  nobody,
  possibleQuestion,
  type Statement,
  safeQuestion,
  winnersQuestion,
} from "../engine/logtable";
import type { Answers, Future } from "../engine/tables";
import { nameColumn } from "./grid";
import { Explanation, Sign, WatchButton } from "./layout";
import type { RunChoice } from "./run";

type Watch = (choice: RunChoice) => void;

export function AnswerList({ answers, watch }: { answers: Answers; watch: Watch }) {
  const { possible, reason, hasHistory, future, whyNoFuture } = answers;
  return (
    <>
      <section>
        <h2>{possibleQuestion}</h2>
        <Claim>
          <Sign isGood={!reason} />
          <span class={reason && "bad"}>{possible.claim}</span>
          {hasHistory && <WatchButton onClick={() => watch({ kind: "history" })}>Watch how</WatchButton>}
        </Claim>
        {(reason?.sentences ?? [possible.why]).map((sentence) => (
          <p key={sentence}>{sentence}</p>
        ))}
      </section>
      {future && <Answer question={winnersQuestion} statement={future.winners} />}
      {future && <Answer question={safeQuestion} statement={future.safe} remark={future.commit} />}
      {whyNoFuture && (
        <section>
          <p class="soft">{whyNoFuture}</p>
        </section>
      )}
    </>
  );
}

function Claim({ children }: { children: ComponentChildren }) {
  return (
    <p class="claim" aria-live="polite">
      {children}
    </p>
  );
}

function Answer(props: { question: string; statement: Statement; remark?: string | undefined }) {
  const { question, statement, remark } = props;
  return (
    <section>
      <h2>{question}</h2>
      <Claim>{statement.claim}</Claim>
      <p>{statement.why}</p>
      {remark && <p>{remark}</p>}
    </section>
  );
}

const typingHint = "You can also type terms. Press Space for the next entry or Enter for the next log.";

/** Explains the selected member or entry, and offers its runs. */
export function AboutSelection(props: {
  future: Future | undefined;
  selection: Cell | undefined;
  watch: Watch;
}) {
  const { future, selection, watch } = props;
  const prospects = selection && future?.members[selection.member];
  const entry = prospects?.entries[selection?.column ?? nameColumn];

  if (prospects && selection.column === nameColumn) {
    const { member } = selection;
    return (
      <Explanation statement={prospects.statement}>
        {prospects.hasRun && (
          <WatchButton onClick={() => watch({ kind: "future", member })}>Watch it win</WatchButton>
        )}
      </Explanation>
    );
  }

  if (entry && selection) {
    const button = (member: number, label: string) =>
      member !== nobody && (
        <WatchButton onClick={() => watch({ kind: "future", member, entry: selection })}>{label}</WatchButton>
      );
    return (
      <Explanation statement={entry.statement}>
        {button(entry.overwriter, "Lose it")}
        {entry.fate === "open" && button(entry.committer, "Commit it")}
      </Explanation>
    );
  }

  const invitation = future
    ? "Click an entry or a row of votes to see why."
    : "The answers update as you edit.";
  return <Explanation statement={{ claim: "", why: selection ? typingHint : invitation }} />;
}
