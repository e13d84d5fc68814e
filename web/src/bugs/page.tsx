import { useAddressParam } from "../articles/address";
import { Article, neighborsOf } from "../articles/article";
import { Demo, type Slide } from "../articles/demo";
import type { Page, Span } from "../engine/bug-page";
import { lessonBugs } from "../engine/lesson-bugs";
import { pageUrl, rulesUrl } from "../shared/site";
import { TermLink } from "../shared/term-link";
import { BugFigure } from "./figure";
import { BugPicture } from "./picture";
import { Sources } from "./sources";
import { groupOf, type Narrative } from "./texts";

/** The two rules under which a page shows the same faults. */
const rules = ["wrong", "right"] as const;
type Rule = (typeof rules)[number];

export const relatedBugs = (bug: Narrative) => neighborsOf(bug, groupOf(bug).bugs);

/** The article about a known bug. `pageOf` returns the recording of this bug or of a related one. */
export function BugPage({ bug, pageOf }: { bug: Narrative; pageOf: (name: string) => Page }) {
  const page = pageOf(bug.name);
  const [rule, setRule] = useAddressParam<Rule>("rule", rules, "wrong");
  const slides = slidesOf(page, rule);
  const otherSlides = slidesOf(page, rule === "wrong" ? "right" : "wrong");
  const related = relatedBugs(bug).map(({ name, title }) => ({
    name,
    title,
    picture: <BugPicture page={pageOf(name)} />,
  }));

  return (
    <Article
      section="bugs"
      group={groupOf(bug).title}
      title={page.title}
      summary={<Sentence spans={page.intro} />}
      related={related}
    >
      <Demo slides={slides} proof={slides.length - 1} otherFigures={otherSlides.map((s) => s.figure)}>
        <RuleSwitch page={page} rule={rule} onPick={setRule} />
        <p class="visually-hidden" role="status">
          {page[rule].outcome}
        </p>
      </Demo>
      <Fix bug={bug} page={page} />
      <Sources bug={bug.name} />
    </Article>
  );
}

function slidesOf(page: Page, rule: Rule): Slide[] {
  const run = page[rule];
  return run.steps.map((step) => {
    // The lab ends a run at its first violation. The last step leads there even if the violation is only detected
    // later, as one of Liveness is.
    const end = run.endsAt ?? step.at;
    const at = step === run.steps.at(-1) ? end : Math.min(step.at, end);
    const figure = (
      <>
        <p class={`demo-headline outcome ${rule}`}>{run.outcome}</p>
        <BugFigure page={page} step={step} />
      </>
    );
    return { title: step.title, text: step.text, figure, link: run.link, at };
  });
}

function Sentence({ spans }: { spans: readonly Span[] }) {
  return <>{spans.map(({ text, bold }, i) => (bold ? <b key={i}>{text}</b> : text))}</>;
}

function RuleSwitch({ page, rule, onPick }: { page: Page; rule: Rule; onPick: (rule: Rule) => void }) {
  return (
    <div class="rule-switch" role="radiogroup" aria-label="The rule that the cluster follows">
      {rules.map((r) => (
        <label key={r}>
          <input type="radio" name="rule" checked={r === rule} onChange={() => onPick(r)} />
          <span>
            <b class={r}>{r === "wrong" ? "Wrong:" : "Right:"}</b> <Sentence spans={page[r].rule} />
          </span>
        </label>
      ))}
    </div>
  );
}

/** The right rule, and where to learn more about it or try it out. */
function Fix({ bug, page }: { bug: Narrative; page: Page }) {
  const { rule, violates } = bug;
  const lesson = lessonBugs[bug.name];
  const { endsAt = Number.POSITIVE_INFINITY, steps } = page.wrong;
  const continuesAfterViolation = steps.some((step) => step.at > endsAt);
  return (
    <section class="fix">
      <h2>The fix</h2>
      <p>
        <Sentence spans={page.right.rule} /> <Sentence spans={page.note ?? []} />{" "}
        {violates === "Linearizability" && (
          <>
            Without this rule, the run isn’t <TermLink term="linearizable" />.{" "}
          </>
        )}
        {lesson && (
          <>
            You can work it out yourself in{" "}
            <a href={pageUrl("lessons", lesson.lesson)}>
              lesson {Number.parseInt(lesson.lesson, 10)}, {lesson.lessonTitle}
            </a>
            .
          </>
        )}
      </p>
      <p class="fix-links">
        <a class="link-button" href={pageUrl("lab", `${page.sandbox}&goal=bug`)}>
          Break it yourself
        </a>
        {rule && (
          <a class="link-button" href={rulesUrl({ only: rule.name, [rule.name]: rule.expression })}>
            Edit the rule
          </a>
        )}
      </p>
      {continuesAfterViolation && (
        <p class="bug-note">
          With the wrong rule, the lab stops at the first violation, so it won’t show the last step above.
        </p>
      )}
    </section>
  );
}
