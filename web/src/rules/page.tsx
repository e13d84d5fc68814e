import { computed, effect } from "@preact/signals";
import { render } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { newSearchEngine } from "../engine/search";
import { coreLessons, lessons } from "../lessons/lessons";
import { DamagedLink } from "../shared/homework-link";
import { LinkBox } from "../shared/link-box";
import { Marked } from "../shared/prose";
import { SavedWork } from "../shared/saved-work";
import { pageUrl, rulesUrl, setAddress } from "../shared/site";
import { SiteFooter, SiteHeader } from "../shared/site-header";
import { type Answer, Answers, markOf } from "./answers";
import { BlankLine } from "./blank";
import { blanks, sheet } from "./sheet";
import { Verdicts } from "./verdicts";

/** How long typing must pause before an error appears, in milliseconds. */
const validationDelayMs = 700;

/** The lesson that follows this page. */
const further = lessons[coreLessons.length];

/** Renders Write Figure 2 with the parameters of a link. */
export function showRules(link: URLSearchParams, root: HTMLElement): void {
  document.title = "Write Figure 2 · Castaway";
  render(isIntact(link) ? <RulesPage key={link} link={link} /> : <DamagedLink />, root);
  scrollTo(0, 0);
}

/** Whether we know every name in a link. Ignoring one would show other blanks than those that were assigned. */
function isIntact(link: URLSearchParams): boolean {
  const isBlank = (name: string) => blanks.some((b) => b.name === name);
  return [...link].every(([name, value]) =>
    name === "only" ? value.split(",").every(isBlank) : name === "run" || isBlank(name),
  );
}

function RulesPage({ link }: { link: URLSearchParams }) {
  const [answers] = useState(() => new Answers(link, newSearchEngine));
  const [open, setOpen] = useState(answers.list.find((a) => !a.isEmpty) ?? answers.list[0]);
  const [help, setHelp] = useState("");
  useEffect(() => {
    void (link.has("run") ? answers.start() : answers.confirmSaved());
    return () => answers.close();
  }, [answers, link]);
  // The address always has the answers, so that it can be reloaded, shared or handed in.
  // useSignalEffect would wait for the next frame, and a reload before that would lose the last edit.
  useLayoutEffect(() => {
    const url = computed(() => rulesUrl(answers.params));
    return effect(() => setAddress(url.value));
  }, [answers]);

  const submit = (event: Event) => {
    event.preventDefault();
    void answers.start(open);
  };
  const toggle = (name: string) => (
    <button
      type="button"
      class="link-button"
      aria-expanded={help === name}
      onClick={() => setHelp(help === name ? "" : name)}
    >
      {name}
    </button>
  );
  return (
    <>
      <SiteHeader current="Learn" />
      <main class="write">
        <form onSubmit={submit}>
          <h1>Write Figure 2</h1>
          <p class="w-about">
            Fill in Raft’s rules, and a cluster will do exactly what you write.{" "}
            {answers.list.length < blanks.length && <a href={rulesUrl()}>All blanks</a>}
          </p>
          <Sheet answers={answers} open={open} onOpen={setOpen} />
          <p class="w-score">{formatScore(answers.list)} Empty blanks use the paper’s rule.</p>
          <div class="w-bar">
            <div class="w-buttons">
              {answers.running.value ? (
                <button type="button" class="primary-button" onClick={cancel(answers)}>
                  Stop
                </button>
              ) : (
                <button type="submit" class="primary-button">
                  Try to break it
                </button>
              )}
              {["Syntax", "Hint", "Share"].map(toggle)}
            </div>
            {help === "Syntax" && <Syntax />}
            {help === "Hint" && open && <Hint answer={open} />}
            {help === "Share" && (
              <LinkBox
                label="This link contains your answers. You can hand it in as homework:"
                url={new URL(rulesUrl(answers.params), location.href).href}
              />
            )}
          </div>
          <p>
            <a href={pageUrl("lessons", further?.name)}>Going further: {further?.title} →</a>
          </p>
        </form>
        <Verdicts answers={answers} />
      </main>
      <SiteFooter />
    </>
  );
}

/** Counts the right answers. One that hasn't been checked isn't wrong. */
function formatScore(answers: readonly Answer[]): string {
  if (answers.every((a) => !markOf(a.state.value))) return "No answer has been checked yet.";

  const matches = answers.filter((a) => markOf(a.state.value) === "same").length;
  const unchecked = answers.filter((a) => !a.isEmpty && !a.problem.value && !markOf(a.state.value)).length;
  const rest = unchecked > 0 ? `, and ${unchecked} ${unchecked === 1 ? "isn’t" : "aren’t"} checked yet` : "";
  return `${matches} of ${answers.length} match the paper${rest}.`;
}

/** Stops the search. The same button then submits the form, which this click must not do. */
const cancel = (answers: Answers) => (event: Event) => {
  event.preventDefault();
  answers.stop();
};

/** All sentences. Those whose blank is not asked for are left out. */
function Sheet(props: { answers: Answers; open: Answer | undefined; onOpen: (answer: Answer) => void }) {
  const { answers } = props;
  const answerTo = (name?: string) => answers.list.find((a) => a.blank.name === name);
  return (
    <div class="w-sheet">
      {sheet
        .filter((section) => section.lines.some((line) => answerTo(line.name)))
        .map(({ title, about, lines }) => (
          <section key={title}>
            <h2>
              {title} <small>{about}</small>
            </h2>
            <ol>
              {lines.map(({ name, number, text }) => {
                const answer = answerTo(name);
                if (answer) return <AnswerLine key={number} {...props} answer={answer} />;
                return (
                  !name && (
                    <li key={number} class="w-line">
                      <i>{number}</i>
                      <span>{text}</span>
                    </li>
                  )
                );
              })}
            </ol>
          </section>
        ))}
    </div>
  );
}

function AnswerLine({ answers, answer, open, onOpen }: Parameters<typeof Sheet>[0] & { answer: Answer }) {
  const text = answer.text.value;
  useEffect(() => {
    const timer = setTimeout(() => text && void answers.validate(answer), validationDelayMs);
    return () => clearTimeout(timer);
  }, [answers, answer, text]);

  const onFocus = () => {
    onOpen(answer);
    if (answer.state.value?.counterexample) answers.selected.value = answer;
  };
  return (
    <BlankLine
      blank={answer.blank}
      text={text}
      problem={answer.problem.value}
      mark={markOf(answer.state.value)}
      isOpen={answer === open}
      onText={(to) => answers.edit(answer, to)}
      onFocus={onFocus}
    >
      <SavedWork
        title="Other saved answers"
        shelf={answer.shelf}
        versions={answer.otherVersions()}
        shown={answer.trimmed}
        describe={(version) => version.text}
        onOpen={(version) => answers.open(answer, version)}
      />
    </BlankLine>
  );
}

function Hint({ answer: { blank } }: { answer: Answer }) {
  const lesson = lessons.find((l) => l.name === blank.lesson);
  return (
    <p class="w-help">
      <b>Rule {blank.number}.</b> <Marked text={blank.hint} /> See{" "}
      <a href={pageUrl("lessons", blank.lesson)}>
        lesson {lesson?.number}, {lesson?.title}
      </a>
      .
    </p>
  );
}

function Syntax() {
  return (
    <p class="w-help">
      <Marked
        text={[
          "Compare with `==`, `!=`, `<`, `<=`, `>`, and `>=`.",
          "Combine conditions with `and`, `or`, and `not` (or `&&`, `||`, and `!`), and choose with `a ? b : c`.",
          "For arithmetic, use `+`, `-`, `*`, `/`, `%`, `min(a, b)`, `max(a, b)`, `floor(a)`, and `ceil(a)`.",
          "As in Go, `5 / 2` is 2, but it’s 2.5 if your answer contains `floor`, `ceil`, `int`, `//`, or a decimal point.",
          "The constants are `true`, `false`, and `none` or `null` for no member.",
          "Names from the paper and from code work too, such as `votedFor`, `args.Term`, and `self.current_term`.",
        ].join(" ")}
      />
    </p>
  );
}
