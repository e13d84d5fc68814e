import type { Still } from "../engine/question-page";
import type { Line } from "../engine/types";
import { LanesFigure } from "../shared/figure/lanes";
import { RevisionsFigure } from "../shared/figure/revisions";
import { pathOf } from "../shared/figure/routes";
import { Scene } from "../shared/figure/scene";
import type { SceneLayout } from "../shared/figure/scene-layout";

/** A moment of a question's run. It shows either the cluster, or the store with the commands that were typed. */
export function QuestionFigure({ still, isAboutStore }: { still: Still; isAboutStore: boolean }) {
  const { headline, revisions, readers = [], leases, lines } = still;
  return (
    <>
      <p class="demo-headline">{headline}</p>
      {isAboutStore ? (
        <RevisionsFigure revisions={revisions} lanes={readers} />
      ) : (
        <ClusterStill still={still} />
      )}
      {leases && <LanesFigure lanes={leases} />}
      {isAboutStore && lines && <Commands lines={lines} />}
    </>
  );
}

export function ClusterStill({ still: { at, cluster, messages, statuses = [] } }: { still: Still }) {
  const connections = ({ router }: SceneLayout) => {
    const curves = statuses.flatMap(({ client, member }) => [router.route(client, `S${member}`, 0)]);
    return <path class="f-client-line" d={curves.map((curve) => curve && pathOf(curve)).join("")} />;
  };
  return (
    <Scene
      cluster={cluster}
      messages={messages}
      now={at}
      cards={statuses.map(({ client }) => client)}
      captions={Object.fromEntries(statuses.map((status) => [status.client, status]))}
      background={connections}
    />
  );
}

function Commands({ lines }: { lines: Line[] }) {
  return (
    <pre class="terminal console">
      {lines.map(({ kind, text, count }, i) => {
        const printed = `${text}\n`.repeat(count);
        return kind === "echo" ? <b key={i}>{printed}</b> : kind !== "note" && printed;
      })}
    </pre>
  );
}
