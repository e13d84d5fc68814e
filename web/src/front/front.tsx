import type { ReadonlySignal } from "@preact/signals";
import { useRef, useState } from "preact/hooks";
import { Figure, LogEntry, Note, scissorsPath } from "../shared/figure/figure";
import { quorumSize } from "../shared/figure/frame";
import { type FigureLayout, layOutFigure } from "../shared/figure/layout";
import type { Point } from "../shared/geometry";
import { SiteHeader } from "../shared/site-header";
import { useMediaQuery, useSize } from "../shared/size";
import { Clients } from "./clients";
import { candidates, type Scene } from "./scene";
import { SiteLinks } from "./site-links";
import { Status } from "./status";

/** The state that the front page renders, and the callback that isolates or reconnects a member. */
interface FrontProps {
  scene: ReadonlySignal<Scene>;
  /** Toggles the network isolation of the member with ID `member`. An ID of 0 reconnects all members. */
  onToggle: (member: number) => void;
}

/** The front page: a cluster that replicates a counter, and a button that isolates its leader. */
export function FrontPage({ scene: now, onToggle }: FrontProps) {
  const narrow = useMediaQuery("(max-width: 1000px)");
  const [preview, setPreview] = useState(false);
  const scene = now.value;
  const figure = <Cluster scene={scene} onToggle={onToggle} preview={preview} />;
  const button = <IsolateButton scene={scene} onToggle={onToggle} onPreview={setPreview} />;
  const state = <Status scene={scene} />;
  return (
    <>
      <SiteHeader />
      <main>
        <section class="hero">
          <div class="hero-text">
            <h1>
              <span>Five computers agree on&nbsp;one&nbsp;number.</span> <span>Try to stop them.</span>
            </h1>
            {!narrow && button}
            {!narrow && state}
          </div>
          {figure}
          {narrow && state}
          {narrow && button}
        </section>
        <SiteLinks />
      </main>
    </>
  );
}

/** The cluster state and callbacks of the "Isolate the leader" button. onPreview reports hover and focus. */
interface IsolateButtonProps {
  scene: Scene;
  onToggle: (member: number) => void;
  onPreview: (preview: boolean) => void;
}

/** The main button, which isolates the leader or heals the partition. */
function IsolateButton({ scene, onToggle, onPreview }: IsolateButtonProps) {
  const { isolated } = scene;
  const leader = scene.leader?.id ?? 0;
  const label =
    isolated.length === 0
      ? "Isolate the leader"
      : isolated.length === 1
        ? `Reconnect S${isolated[0]}`
        : "Reconnect all";
  return (
    <button
      type="button"
      class="primary-button"
      disabled={isolated.length === 0 && leader === 0}
      onClick={() => {
        onPreview(false);
        onToggle(isolated.length === 0 ? leader : isolated.length === 1 ? (isolated[0] ?? 0) : 0);
      }}
      onPointerEnter={() => onPreview(true)}
      onPointerLeave={() => onPreview(false)}
      onFocus={() => onPreview(true)}
      onBlur={() => onPreview(false)}
    >
      {isolated.length === 0 && (
        <svg class="f-scissors" viewBox="0 0 16 16" width="24" height="24" aria-hidden="true">
          <path d={scissorsPath} />
        </svg>
      )}
      {label}
    </button>
  );
}

/** The state that the front page's cluster diagram draws, and the handler for clicks on a member. */
interface ClusterProps {
  scene: Scene;
  onToggle: (member: number) => void;
  /** Whether to outline the partition that the "Isolate the leader" button would create. */
  preview: boolean;
}

/** The front page's cluster diagram. Clicking a member isolates or reconnects it. */
function Cluster({ scene, onToggle, preview }: ClusterProps) {
  const box = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(box, { width: 780, height: 580 });
  const layout = layOutFigure(width, height, 5);
  return (
    <div class="figure fig" ref={box}>
      <Figure
        frame={scene.frame}
        layout={layout}
        isolated={scene.isolated}
        previewed={preview && scene.isolated.length === 0 ? (scene.leader?.id ?? 0) : 0}
        onMember={onToggle}
        background={<Clients scene={scene} layout={layout} />}
      >
        <MemberNotes scene={scene} layout={layout} />
      </Figure>
    </div>
  );
}

/** Annotates isolated members, candidates, and the uncommitted entry of an isolated leader. */
function MemberNotes({ scene, layout }: { scene: Scene; layout: FigureLayout }) {
  const { frame, isolated, stranded } = scene;
  const size = layout.compact ? 14 : 17 * layout.scale;
  const beside = (id: number): Point => {
    const at = layout.members[id - 1] ?? { x: 0, y: 0 };
    return { x: at.x - layout.radius - (layout.compact ? 52 : 78 * layout.scale), y: at.y - 8 };
  };
  return (
    <>
      {isolated.map((id) => (
        <Note
          key={id}
          at={beside(id)}
          lines={["no majority:", `1 of ${frame.members.length}`]}
          size={size}
          kind="bad"
        />
      ))}
      {candidates(scene)
        .slice(0, layout.compact ? 1 : 2)
        .map((m) => {
          const at = layout.members[m.id - 1] ?? { x: 0, y: 0 };
          const below = { x: at.x, y: at.y + layout.radius + size * 1.1 };
          return (
            <Note
              key={m.id}
              at={below}
              lines={[`needs ${quorumSize(frame)} votes`]}
              size={size}
              kind="vote"
            />
          );
        })}
      {stranded && (
        <LogEntry
          at={{ x: beside(stranded.member).x, y: beside(stranded.member).y - size * 1.9 }}
          scale={layout.scale}
          label="+1"
          term={stranded.entry.term}
          overwritten={stranded.replaced}
        />
      )}
    </>
  );
}
