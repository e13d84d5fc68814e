import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { Page, Run, Span, Step } from "../engine/bug-page";
import { bugs } from "../engine/bugs";
import { lessonBugs } from "../engine/lesson-bugs";
import { EmbedButton } from "../shared/embed-button";
import { HistoryFigure, HistoryHeadings } from "../shared/figure/history";
import { LanesFigure } from "../shared/figure/lanes";
import { Logs, SmallLogs } from "../shared/figure/logs";
import { RevisionsFigure } from "../shared/figure/revisions";
import { Scene } from "../shared/figure/scene";
import { StoreFigure } from "../shared/figure/store";
import { pageUrl, rulesUrl } from "../shared/site";
import { SiteFooter, SiteHeader } from "../shared/site-header";
import { TermLink } from "../shared/term-link";
import { MemberRow } from "./member-row";
import { Sources } from "./sources";
import { Steps } from "./steps";

/** The two rules under which a page shows the same faults. */
const rules = ["wrong", "right"] as const;
type Rule = (typeof rules)[number];

/** The page of the known bug `name`: three steps of its run, under the wrong or the right rule. */
export function BugPage({ name, page }: { name: string; page: Page }) {
  const last = page.wrong.steps.length - 1;
  const [current, setCurrent] = useState(last);
  const [rule, setRule] = useState<Rule>("wrong");
  const run = page[rule];
  const step = run.steps[current];
  useArrowKeys((by) => setCurrent((i) => Math.min(last, Math.max(0, i + by))));
  const smallLogs = (i: number) => {
    const { members = [], marks } = run.steps[i] ?? {};
    return <SmallLogs rows={members} marks={marks} focus={page.focus} />;
  };
  return (
    <>
      <SiteHeader current="Learn" />
      <main class={`bug of-${page.figure}`}>
        <section class="bug-summary">
          <div class="bug-heading">
            <h1>{page.title}</h1>
            <p class={`outcome ${rule}`} role="status">
              {run.outcome}
            </p>
            <p class="bug-note">
              <Sentence spans={page.intro} />
            </p>
            <LessonLink bug={name} />
          </div>
          <Stack page={page} shown={step} draw={(s) => <State page={page} step={s} />} />
        </section>
        <div class="bug-run">
          {page.figure !== "logs" && page.figure !== "votes" && (
            <div class="bug-strip">
              <Stack page={page} shown={step} draw={(s) => <Past step={s} />} />
            </div>
          )}
          <Steps
            steps={run.steps}
            current={current}
            onPick={setCurrent}
            picture={page.figure === "logs" ? smallLogs : undefined}
          />
        </div>
        <section class="rule">
          <RuleSwitch page={page} rule={rule} onPick={setRule} />
          <LabLinks name={name} page={page} run={run} at={step?.at ?? 0} />
        </section>
        <Sources bug={name} />
        <EmbedButton title={page.title} />
      </main>
      <SiteFooter />
    </>
  );
}

/** Draws the step `shown` in a box that is large enough for every step, so that the page does not jump. */
function Stack(props: { page: Page; shown: Step | undefined; draw: (step: Step) => ComponentChildren }) {
  return (
    <div class="stack">
      {[...props.page.wrong.steps, ...props.page.right.steps].map((step, i) => (
        <div key={i} class={step === props.shown ? "shown" : undefined}>
          {props.draw(step)}
        </div>
      ))}
    </div>
  );
}

/** The state at a step: the logs, the keys, or else the members. */
function State({ page, step }: { page: Page; step: Step }) {
  if (step.revisions) return <RevisionsFigure revisions={step.revisions} />;
  if (step.holders) return <StoreFigure store={step.holders} />;
  if (step.votes) return <Scene {...step.votes} />;
  if (page.figure !== "logs") return <MemberRow step={step} />;
  return (
    <Logs
      rows={step.members}
      blocked={step.blocked}
      marks={step.marks}
      caption={step.caption}
      clients={step.clients}
      focus={page.focus}
      progress={step.members.length > 1}
    />
  );
}

/** What has happened up to a step. */
function Past({ step: { lanes, history } }: { step: Step }) {
  if (lanes) return <LanesFigure lanes={lanes} />;
  if (!history) return null;
  return (
    <>
      <HistoryHeadings history={history} />
      <HistoryFigure history={history} />
    </>
  );
}

function Sentence({ spans }: { spans: readonly Span[] }) {
  return <>{spans.map(({ text, bold }, i) => (bold ? <b key={i}>{text}</b> : text))}</>;
}

function RuleSwitch({ page, rule, onPick }: { page: Page; rule: Rule; onPick: (rule: Rule) => void }) {
  return (
    <fieldset>
      <legend>Replay it with either rule</legend>
      {rules.map((r) => (
        <label key={r}>
          <input type="radio" name="rule" checked={r === rule} onChange={() => onPick(r)} />
          <b class={r}>{r === "wrong" ? "Wrong" : "Right"}</b>
          <span>
            <Sentence spans={page[r].rule} />
          </span>
        </label>
      ))}
      {page.note && (
        <p class="bug-note">
          <Sentence spans={page.note} />
        </p>
      )}
    </fieldset>
  );
}

/** Links to the lab: to a cluster with the bug but without faults, and to `run` at the time `at`. */
function LabLinks({ name, page, run, at }: { name: string; page: Page; run: Run; at: number }) {
  const end = run.endsAt ?? at;
  // The last step leads to the violation, even if that is only detected later, as one of Liveness is.
  const moment = at === run.steps.at(-1)?.at ? end : Math.min(at, end);
  const bug = bugs.find((b) => b.name === name);
  const rule = bug?.rule;
  return (
    <div class="lab-links">
      <a class="primary-button" href={pageUrl("lab", `${page.sandbox}&goal=bug`)}>
        Break it yourself
      </a>
      <a class="link-button" href={pageUrl("lab", `${run.link}&at=${moment / 1e9}s`)}>
        Open in the lab
      </a>
      {rule && (
        <a class="link-button" href={rulesUrl({ only: rule.name, [rule.name]: rule.expression })}>
          Edit the rule
        </a>
      )}
      {bug?.violates === "Linearizability" && (
        <p class="bug-note">
          The wrong run is not <TermLink term="linearizable" />.
        </p>
      )}
      {end < (run.steps.at(-1)?.at ?? 0) && run.endsAt && (
        <p class="bug-note">The lab ends a run at its first violation.</p>
      )}
    </div>
  );
}

/** The link to the lesson that teaches the rule which a bug breaks, if there is one. */
function LessonLink({ bug }: { bug: string }) {
  const link = lessonBugs[bug];
  if (!link) return null;
  return (
    <p class="bug-note bug-lesson">
      See{" "}
      <a href={pageUrl("lessons", link.lesson)}>
        lesson {Number.parseInt(link.lesson, 10)}, {link.lessonTitle}
      </a>
      .
    </p>
  );
}

/** Calls `onArrow` with -1 when the left arrow key is pressed, and with 1 for the right arrow key. */
function useArrowKeys(onArrow: (direction: number) => void): void {
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      // Radio buttons use the arrow keys themselves, and browsers use them with Alt.
      if (event.target instanceof HTMLInputElement || event.altKey || event.metaKey) return;
      if (event.key === "ArrowRight") onArrow(1);
      if (event.key === "ArrowLeft") onArrow(-1);
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, [onArrow]);
}
