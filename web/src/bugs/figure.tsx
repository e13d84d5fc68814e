import type { Page, Step } from "../engine/bug-page";
import { HistoryFigure, HistoryHeadings } from "../shared/figure/history";
import { LanesFigure } from "../shared/figure/lanes";
import { Logs } from "../shared/figure/logs";
import { RevisionsFigure } from "../shared/figure/revisions";
import { Scene } from "../shared/figure/scene";
import { StoreFigure } from "../shared/figure/store";
import { MemberRow } from "./member-row";

/** The state at a step of a bug's run. Below it, some pages show how that state came about. */
export function BugFigure({ page, step }: { page: Page; step: Step }) {
  const { lanes, history } = step;
  return (
    <>
      <State page={page} step={step} />
      {lanes && <LanesFigure lanes={lanes} />}
      {history && (
        <div>
          <HistoryHeadings history={history} />
          <HistoryFigure history={history} />
        </div>
      )}
    </>
  );
}

/** The logs, the keys, or else the members. */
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
