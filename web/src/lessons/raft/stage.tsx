import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Offer, Request } from "../../engine/lesson";
import type { Member } from "../../engine/types";
import { isMoving, Replication } from "../../shared/figure/replication";
import { noBreakEquations } from "../../shared/prose";
import { Narration } from "../narration";
import type { LessonText } from "../text-types";
import { Ring } from "./ring";
import type { RaftRun } from "./run";

/** The figure of a Raft lesson, what has just happened in it, and the buttons for its moves. */
export function RaftStage({ run, text }: { run: RaftRun; text: LessonText }) {
  const buttons = useRef<HTMLDivElement>(null);
  const frame = run.frame.value;
  const picked = run.picked.value;
  const mode = picked !== undefined ? "message" : run.playing.value ? "playback" : "moves";
  useFocusOnButtons(buttons, mode);
  if (!frame?.lesson || !frame.playback) return null;

  const { lesson, playback } = frame;
  const onMessage = (id: number) => run.pick(id);
  const isHeld = playback.messages.some((m) => m.id === picked && m.state === "held");
  const verbs = isHeld ? ["Deliver", "Drop"] : ["Hold", "Deliver", "Drop"];
  return (
    <>
      <Requests requests={playback.requests} />
      {text.figure === "ring" ? (
        <Ring frame={frame} requests={playback.requests} offers={lesson.offers} onMessage={onMessage} />
      ) : (
        <Replication
          members={frame.members}
          blocked={frame.blockedLinks}
          messages={playback.messages}
          stores={playback.stores}
          topics={text.topics}
          picked={picked}
          onMessage={onMessage}
        />
      )}
      <Narration view={lesson} />
      <div class="moves" ref={buttons}>
        <button type="button" class="back" disabled={lesson.moves === 0} onClick={() => void run.step(-1)}>
          ← Back
        </button>
        {mode === "playback" && <PlaybackButtons run={run} />}
        {mode === "moves" && (
          <Offers members={frame.members} offers={lesson.offers} free={playback.free} run={run} />
        )}
        {picked !== undefined && (
          <>
            {verbs.map((verb) => (
              <button key={verb} type="button" onClick={() => void run.moveMessage(verb.toLowerCase())}>
                {verb}
              </button>
            ))}
            <button type="button" class="link-button" onClick={() => run.pick(picked)}>
              Cancel
            </button>
          </>
        )}
      </div>
    </>
  );
}

/** Moves the focus to the first of the new buttons when the focused one disappears, as it does with each move. */
function useFocusOnButtons(row: { current: HTMLElement | null }, mode: string): void {
  const hasMoved = useRef(false);
  useLayoutEffect(() => {
    hasMoved.current ||= mode !== "moves";
    if (!hasMoved.current || (document.activeElement !== document.body && mode !== "message")) return;
    row.current?.querySelector<HTMLElement>("button:not(.back)")?.focus({ preventScroll: true });
  }, [row, mode]);
}

function PlaybackButtons({ run }: { run: RaftRun }) {
  return (
    <>
      <button type="button" onClick={() => run.togglePause()}>
        {run.paused.value ? "Play" : "Pause"}
      </button>
      <button type="button" class="filled" onClick={() => void run.step(1)}>
        Step →
      </button>
      <button type="button" class="link-button" onClick={() => void run.skip()}>
        Skip
      </button>
      {run.frame.value?.playback?.messages.some(isMoving) && (
        <small class="note">Click a message to hold, deliver or drop it.</small>
      )}
    </>
  );
}

/** The moves on offer. If the goal suggests none, they are those of one member, which the learner chooses. */
function Offers(props: { members: Member[]; offers: Offer[]; free: boolean; run: RaftRun }) {
  const { members, offers, free, run } = props;
  const [chosen, setChosen] = useState(1);
  return (
    <>
      {free && offers.length > 0 && (
        <fieldset class="member-choice">
          <legend class="visually-hidden">Member</legend>
          {members.map((m) => (
            <label key={m.id}>
              <input type="radio" name="member" checked={m.id === chosen} onChange={() => setChosen(m.id)} />
              {m.name}
            </label>
          ))}
        </fieldset>
      )}
      {offers
        .filter((o) => !free || o.member === chosen || o.member === 0)
        .map((o) => (
          <button key={o.move} type="button" class="offer" onClick={() => void run.move(o.move)}>
            {o.client && <b>{o.client}: </b>}
            {noBreakEquations(o.text)}
          </button>
        ))}
    </>
  );
}

/** The last request of each client, with its response. */
export function Requests({ requests }: { requests: Request[] }) {
  const latest = [...new Map(requests.map((r) => [r.client, r])).values()];
  return (
    <ul class="requests" aria-label="The clients' last requests">
      {latest.map((r) => (
        <li key={r.client}>
          <b class="who">{r.client}</b>
          <span>
            <code>{r.text}</code> to S{r.member} →
          </span>
          <b class={r.outcome}>
            {noBreakEquations(r.response)}
            {r.outcome === "stale" && " (stale)"}
          </b>
        </li>
      ))}
    </ul>
  );
}
