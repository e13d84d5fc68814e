import type { ReadonlySignal } from "@preact/signals";
import { useRef, useState } from "preact/hooks";
import { EntrySign, Figure, Note, scissors } from "../shared/figure/figure";
import { type Layout, layOut } from "../shared/figure/layout";
import type { Point } from "../shared/geometry";
import { Top } from "../shared/site-header";
import { useMedia, useSize } from "../shared/size";
import { Clients } from "./clients";
import type { Scene } from "./demo";
import { candidates, majority } from "./narrator";
import { Doors } from "./site-links";

interface FrontProps {
  scene: ReadonlySignal<Scene>;
  /** Isolates or reconnects a member; 0 reconnects all. */
  onToggle: (member: number) => void;
}

/** The front page: a cluster that agrees on a number, and a button that tries to stop it. */
export function Front({ scene: now, onToggle }: FrontProps) {
  const narrow = useMedia("(max-width: 1000px)");
  const [aims, setAims] = useState(false);
  const scene = now.value;
  const figure = <Cluster scene={scene} onToggle={onToggle} aims={aims} />;
  const act = <Act scene={scene} onToggle={onToggle} onAim={setAims} />;
  const state = (
    <p class="state" aria-live="polite">
      <b>{scene.sentence.strong}</b> {scene.sentence.rest}
    </p>
  );
  return (
    <>
      <Top />
      <main>
        <section class="hero">
          <div class="say">
            <h1>
              <span>Five computers agree on&nbsp;one&nbsp;number.</span> <span>Try to stop them.</span>
            </h1>
            {!narrow && act}
            {!narrow && state}
          </div>
          {figure}
          {narrow && state}
          {narrow && act}
        </section>
        <Doors />
      </main>
    </>
  );
}

interface ActProps {
  scene: Scene;
  onToggle: (member: number) => void;
  onAim: (aims: boolean) => void;
}

/** The main button, which isolates the leader or heals the partition. */
function Act({ scene, onToggle, onAim }: ActProps) {
  const { off, leader } = scene;
  const words =
    off.length === 0 ? "Cut the leader off" : off.length === 1 ? `Reconnect S${off[0]}` : "Reconnect all";
  return (
    <button
      type="button"
      class="do"
      disabled={off.length === 0 && leader === 0}
      onClick={() => {
        onAim(false);
        onToggle(off.length === 0 ? leader : off.length === 1 ? (off[0] ?? 0) : 0);
      }}
      onPointerEnter={() => onAim(true)}
      onPointerLeave={() => onAim(false)}
      onFocus={() => onAim(true)}
      onBlur={() => onAim(false)}
    >
      {off.length === 0 && (
        <svg class="f-scissors" viewBox="0 0 16 16" width="24" height="24" aria-hidden="true">
          <path d={scissors} />
        </svg>
      )}
      {words}
    </button>
  );
}

interface ClusterProps {
  scene: Scene;
  onToggle: (member: number) => void;
  /** Whether to preview the partition around the leader. */
  aims: boolean;
}

function Cluster({ scene, onToggle, aims }: ClusterProps) {
  const box = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(box, { width: 780, height: 580 });
  const layout = layOut(width, height, 5);
  return (
    <div class="figure fig" ref={box}>
      <Figure
        frame={scene.frame}
        layout={layout}
        off={scene.off}
        aimed={aims && scene.off.length === 0 ? scene.leader : 0}
        onMember={onToggle}
        behind={<Clients frame={scene.frame} layout={layout} asked={scene.asked} />}
      >
        <Notes scene={scene} layout={layout} />
      </Figure>
    </div>
  );
}

/** The annotations next to the members. */
function Notes({ scene, layout }: { scene: Scene; layout: Layout }) {
  const { frame, off, lonely } = scene;
  const size = layout.small ? 14 : 17 * layout.scale;
  const beside = (id: number): Point => {
    const at = layout.members[id - 1] ?? { x: 0, y: 0 };
    return { x: at.x - layout.radius - (layout.small ? 52 : 78 * layout.scale), y: at.y - 8 };
  };
  return (
    <>
      {off.map((id) => (
        <Note
          key={id}
          at={beside(id)}
          lines={["no majority:", `1 of ${frame.members.length}`]}
          size={size}
          kind="bad"
        />
      ))}
      {candidates(frame, off)
        .slice(0, layout.small ? 1 : 2)
        .map((m) => {
          const at = layout.members[m.id - 1] ?? { x: 0, y: 0 };
          const below = { x: at.x, y: at.y + layout.radius + size * 1.1 };
          return (
            <Note key={m.id} at={below} lines={[`needs ${majority(frame)} votes`]} size={size} kind="vote" />
          );
        })}
      {lonely && (
        <EntrySign
          at={{ x: beside(lonely.member).x, y: beside(lonely.member).y - size * 1.9 }}
          scale={layout.scale}
          label="+1"
          term={lonely.entry.term}
          gone={lonely.replaced}
        />
      )}
    </>
  );
}
