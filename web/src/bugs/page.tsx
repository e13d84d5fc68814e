import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Frame, Member } from "../engine/types";
import { Embed } from "../shared/embed-button";
import { Figure, Note } from "../shared/figure/figure";
import { inRow, type Layout } from "../shared/figure/layout";
import type { Point } from "../shared/geometry";
import { openInLab } from "../shared/open-in-lab";
import type { Player } from "../shared/playback/player";
import { Top } from "../shared/site-header";
import { useSize } from "../shared/size";
import { Strip } from "./diagram";
import { Sources } from "./sources";
import { Steps } from "./steps";
import { type Story, scenarioOf } from "./texts";

/** The frame at the selected step, for the figure, and the final frame, for the diagram. */
interface Shown {
  moment: Frame;
  whole: Frame;
}

/**
 * Explains one bug: the violation and the three steps that lead to it. player is null during prerendering.
 */
export function StoryPage({ story, player }: { story: Story; player: Player | null }) {
  const last = story.steps.length - 1;
  const [step, setStep] = useState(last);
  const [shown, setShown] = useState<Shown | null>(null);
  const moments = story.steps.map((s) => s.at);
  const loaded = useRef(Promise.resolve());

  useLayoutEffect(() => {
    if (!player) return;
    let gone = false;
    loaded.current = load(player, story).then((whole) => {
      if (!gone && whole) setShown({ whole, moment: whole });
    });
    return () => {
      gone = true;
    };
  }, [story, player]);

  const go = async (to: number) => {
    // Selecting the current step again returns to the violation.
    const next = to === step ? last : to;
    setStep(next);
    if (!player) return;
    await loaded.current; // loading moves the playhead too
    await player.arrive(moments[next] ?? 0);
    const moment = player.frame.value;
    if (moment) setShown((old) => old && { ...old, moment });
  };
  useArrows((by) => void go(Math.min(last, Math.max(0, step + by))));

  return (
    <>
      <Top current="bugs" />
      <main class="bug">
        <section class="story">
          <div>
            <h1>{story.title}</h1>
            <p class="broke">{story.broke}</p>
            <p class="source">
              {story.meaning} <Sources of={story.sources} />
            </p>
          </div>
          <Moment frame={shown?.moment ?? null} votes={story.breaks === "ElectionSafety"} />
        </section>
        <section aria-label="Why it happened">
          {shown && <Strip frame={shown.whole} moments={moments} current={step} />}
          <Steps steps={story.steps} current={step} onPick={(i) => void go(i)} />
        </section>
        <section class="rule">
          <Rule story={story} />
          <Ways story={story} player={player} />
        </section>
        <Embed title={story.title} />
      </main>
    </>
  );
}

/** Runs the bug's scenario to the violation, and returns that frame with all past messages. */
async function load(player: Player, story: Story): Promise<Frame | null> {
  const end = story.steps.at(-1)?.at ?? 0;
  if (await player.open(scenarioOf(story.name))) return null;
  await player.look({ member: 0, revision: 0, inspect: 0, window: Math.max(end, 1), until: 0 });
  await player.arrive(end);
  return player.frame.value;
}

/** The members at the selected step. If votes is set, it also shows whom each has voted for. */
function Moment({ frame, votes }: { frame: Frame | null; votes: boolean }) {
  const box = useRef<HTMLDivElement>(null);
  const { width, height } = useSize(box, { width: 760, height: 236 });
  if (!frame) return <div class="figure moment" ref={box} />;
  const layout = inRow(width, height, frame.members.length);
  const broken = frame.verdict.cause?.members ?? [];
  return (
    <div class="figure moment" ref={box}>
      <Figure frame={frame} layout={layout} off={[]} shows="term" marked={broken}>
        {votes &&
          frame.members.map((m, i) => <Vote key={m.id} member={m} at={layout.members[i]} layout={layout} />)}
      </Figure>
    </div>
  );
}

/** Whom a member has voted for in this term, if not for itself. */
function Vote({ member: m, at, layout }: { member: Member; at: Point | undefined; layout: Layout }) {
  if (!at || m.vote === 0 || m.vote === m.id || m.role === "down") return null;
  const below = { x: at.x, y: at.y + layout.radius + 20 };
  return <Note at={below} lines={[`voted for S${m.vote}`]} size={layout.small ? 14 : 16} kind="vote" />;
}

/** The rule as it was planted, and as it should be. */
function Rule({ story }: { story: Story }) {
  const { wrong, right } = story.cause;
  if (!wrong) {
    return (
      <div>
        <h2>What is wrong here</h2>
        <p class="source">{story.sentence}</p>
      </div>
    );
  }
  return (
    <div>
      <h2>The wrong rule, as planted here</h2>
      <p class="source">{story.sentence}</p>
      <dl class="lines">
        <dt class="wrong">Wrong</dt>
        <dd>
          <code>{wrong}</code>
        </dd>
        <dt class="right">Right</dt>
        <dd>
          <code>{right}</code>
        </dd>
      </dl>
    </div>
  );
}

/** Buttons that open the lab, either with this run or with the bug planted in a fault-free cluster. */
function Ways({ story, player }: { story: Story; player: Player | null }) {
  const [waiting, setWaiting] = useState(false);
  const open = async (make?: string) => {
    if (!player) return;
    setWaiting(true);
    if (make) await player.open(make);
    await openInLab(player, make ? undefined : player.frame.value?.time);
    setWaiting(false); // the browser may restore this page from its back/forward cache
  };
  return (
    <div class="ways">
      <button type="button" class="do" disabled={waiting} onClick={() => void open(calm(story.name))}>
        Break it yourself
      </button>
      <button type="button" class="also" disabled={waiting} onClick={() => void open()}>
        Open in the lab
      </button>
    </div>
  );
}

/** Returns a fault-free scenario with the bug planted, for users who want to trigger it themselves. */
function calm(bug: string): string {
  return `castaway 1\nmembers 3\nseed 1\nbug ${bug}\nclient A B cas-counter counter think 50ms..150ms\nrun 60s\n`;
}

/** Calls go with -1 or 1 when the left or right arrow key is pressed. */
function useArrows(go: (by: number) => void): void {
  useLayoutEffect(() => {
    const hear = (event: KeyboardEvent) => {
      if (event.key === "ArrowRight") go(1);
      if (event.key === "ArrowLeft") go(-1);
    };
    addEventListener("keydown", hear);
    return () => removeEventListener("keydown", hear);
  }, [go]);
}
