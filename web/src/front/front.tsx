import type { ReadonlySignal } from "@preact/signals";
import { useMemo, useRef, useState } from "preact/hooks";
import { Figure, isolationCurve, LogEntry, Note, scissorsPath } from "../shared/figure/figure";
import { quorumSize } from "../shared/figure/frame";
import { type FigureLayout, layOutFigure, memberPosition, routerOf } from "../shared/figure/layout";
import { circleAt, type Shape } from "../shared/figure/routes";
import { pageUrl } from "../shared/site";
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
  const invitation = (
    <>
      <a class="link-button invitation" href={pageUrl("lessons", "01-two-answers")}>
        Invent Raft yourself →
      </a>
      <a class="link-button invitation" href={pageUrl("lessons", "cas-1-missing-pizza")}>
        Invent compare-and-swap →
      </a>
    </>
  );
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
            {!narrow && invitation}
          </div>
          {figure}
          {narrow && state}
          {narrow && button}
          {narrow && invitation}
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
  const layout = useMemo(() => layOutFigure(width, height, 5), [width, height]);
  const notes = placeNotes(scene, layout);
  return (
    <div class="figure fig" ref={box}>
      <Figure
        frame={scene.frame}
        layout={layout}
        isolated={scene.isolated}
        previewed={preview && scene.isolated.length === 0 ? (scene.leader?.id ?? 0) : 0}
        reserved={notes}
        onMember={onToggle}
        background={<Clients frame={scene.frame} layout={layout} />}
      >
        {notes.map((note) => (
          <Annotation key={note.id} note={note} scale={layout.scale} />
        ))}
      </Figure>
    </div>
  );
}

/** A remark beside a member, below its stranded entry if it has one. */
type MemberNote = Shape & {
  id: number;
  lines: string[];
  kind: string;
  size: number;
  stranded: Scene["stranded"];
};

/** Returns the notes on isolated members and candidates, as far as there is room for them. */
function placeNotes(scene: Scene, layout: FigureLayout): MemberNote[] {
  const { frame, isolated } = scene;
  const router = routerOf(layout);
  const size = layout.compact ? 14 : 17 * layout.scale;
  const scissors = isolated.map((id) =>
    circleAt(isolationCurve(layout, memberPosition(layout, id))[0], size),
  );
  const notes: MemberNote[] = [];
  for (const { id, name } of frame.members) {
    const stranded = scene.stranded?.member === id ? scene.stranded : undefined;
    const [kind = "", ...lines] = isolated.includes(id)
      ? ["bad", "no majority:", `1 of ${frame.members.length}`]
      : candidates(scene).some((m) => m.id === id)
        ? ["vote", `needs ${quorumSize(frame)} votes`]
        : [];

    const room = { width: size * 6.6, height: size * (1.3 * lines.length + (stranded ? 2 : 0)) };
    const boxes = room.height > 0 ? router.placesBeside(router.shapes.get(name) as Shape, room, notes) : [];
    const box = boxes.find((b) => router.isFree(b, scissors)) ?? boxes[0];
    if (box) notes.push({ ...box, id, lines, kind, size, stranded });
  }
  return notes;
}

function Annotation({ note, scale }: { note: MemberNote; scale: number }) {
  const { x, size, stranded } = note;
  const y = note.y - note.height / 2 + size;
  return (
    <>
      {stranded && (
        <LogEntry
          at={{ x, y }}
          scale={scale}
          label="+1"
          term={stranded.entry.term}
          overwritten={stranded.replaced}
        />
      )}
      <Note {...note} at={{ x, y: stranded ? y + 2 * size : y }} />
    </>
  );
}
