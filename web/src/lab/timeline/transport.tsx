import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import type { MarkKind } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { clock, speeds } from "../../shared/time";
import { Digits } from "../ui/digits";
import { now, useMoving, useOf, usePaced } from "../ui/frame-hooks";
import { Next, Pause, Play, Previous, Redo, StepBack, StepForward, ToEnd, ToStart, Undo } from "../ui/icons";
import { memoized } from "../ui/memoized";
import { LiveState } from "./live-controls";

/** The buttons that move the playhead. */
export function Transport({ player, children }: { player: Player; children: ComponentChildren }) {
  const marked = useOf(player, (f) => (f.tracks?.marks ?? []).length > 0);
  const canUndo = useOf(player, (f) => f.canUndo);
  const canRedo = useOf(player, (f) => f.canRedo);
  return (
    <div class="bar transport">
      <Movers player={player} canUndo={canUndo} canRedo={canRedo} />
      <Finders player={player} marked={marked} />
      <Speed player={player} />
      <Moment player={player} />
      {children}
    </div>
  );
}

interface MoversProps {
  player: Player;
  canUndo: boolean;
  canRedo: boolean;
}

const Movers = memoized(({ player, canUndo, canRedo }: MoversProps) => {
  const playing = player.playing.value;
  return (
    <>
      <Round label="To the start" keys="Home" run={() => player.seek(0)}>
        <ToStart />
      </Round>
      <Round label="Step back" keys="←" run={() => player.step(-1)}>
        <StepBack />
      </Round>
      <button
        type="button"
        class="primary play"
        title="Play or pause (Space)"
        onClick={() => player.toggle()}
      >
        {playing ? <Pause /> : <Play />}
        {playing ? "Pause" : "Play"}
      </button>
      <Round label="Step forward" keys="→" run={() => player.step(1)}>
        <StepForward />
      </Round>
      <Round
        label="To the latest moment so far"
        keys="End"
        run={() => player.seek(player.frame.peek()?.head ?? 0)}
      >
        <ToEnd />
      </Round>
      <div class="undo">
        <Round label="Undo" keys="Ctrl Z" disabled={!canUndo} run={() => player.undo()}>
          <Undo />
        </Round>
        <Round label="Redo" keys="Ctrl Shift Z" disabled={!canRedo} run={() => player.redo()}>
          <Redo />
        </Round>
      </div>
    </>
  );
});

interface RoundProps {
  label: string;
  keys: string;
  disabled?: boolean;
  run: () => unknown;
  children: ComponentChildren;
}

function Round({ label, keys, disabled, run, children }: RoundProps) {
  return (
    <button
      type="button"
      class="tool"
      title={`${label} (${keys})`}
      aria-label={label}
      disabled={disabled}
      onClick={() => void run()}
    >
      {children}
    </button>
  );
}

const finders: readonly { mark: MarkKind; word: string; key: string }[] = [
  { mark: "election", word: "election", key: "E" },
  { mark: "commit", word: "commit", key: "O" },
  { mark: "response", word: "answer", key: "N" },
  { mark: "fault", word: "fault", key: "F" },
  { mark: "caption", word: "mark", key: "M" },
];

/** Buttons that go to the next or previous event of a kind. */
const Finders = memoized(({ player, marked }: { player: Player; marked: boolean }) => {
  return (
    <div class="finders">
      {finders
        .filter((f) => f.mark !== "caption" || marked)
        .map(({ mark, word, key }) => (
          // biome-ignore lint/a11y/useSemanticElements: a fieldset is too heavy for two buttons.
          <div key={mark} class="finder" role="group" aria-label={word}>
            <button
              type="button"
              title={`To the previous ${word} (Shift ${key})`}
              aria-label={`Previous ${word}`}
              onClick={() => void player.find(mark, -1)}
            >
              <Previous />
            </button>
            <button
              type="button"
              title={`To the next ${word} (${key})`}
              aria-label={`Next ${word}`}
              onClick={() => void player.find(mark, 1)}
            >
              {word} <Next />
            </button>
          </div>
        ))}
    </div>
  );
});

const Speed = memoized(({ player }: { player: Player }) => {
  return (
    <>
      <label class="pick">
        <span class="speed-word">speed </span>
        <select
          value={player.speed.value}
          onChange={(event) => {
            player.speed.value = Number(event.currentTarget.value);
          }}
        >
          {speeds.map((s) => (
            <option key={s.label} value={s.value}>
              {s.label}
            </option>
          ))}
        </select>
      </label>
      <label
        class="check"
        title="Time passes faster while nothing happens that matters, such as a vote or a write"
      >
        <input
          type="checkbox"
          aria-label="Skip quiet time"
          checked={player.hurry.value}
          onChange={(event) => {
            player.hurry.value = event.currentTarget.checked;
          }}
        />
        skip quiet
      </label>
    </>
  );
});

/** Shows why playback stopped on its own. */
function Halted({ player }: { player: Player }) {
  const broken = useOf(player, (f) => f.verdict.cause !== undefined);
  const words = {
    "": "",
    end: "the scenario ends here",
    still: broken ? "broken: time stands still" : "a run ends after an hour",
  }[player.halt.value];
  return (
    <span role="status" class={words && "halted"}>
      {words}
    </span>
  );
}

/** The time at the playhead. */
function Moment({ player }: { player: Player }) {
  const past = useOf(player, (f) => f.time < f.head);
  const live = player.live.value;
  return (
    <div class="aside">
      <Halted player={player} />
      {live && <LiveState live={live} player={player} />}
      {past && !live && (
        <span class="past" title="If you change something here, a new branch starts">
          in the past<span class="unseen">: if you change something here, a new branch starts</span>
        </span>
      )}
      <Clock player={player} />
      <Events player={player} />
    </div>
  );
}

/** During playback, the clock is updated once in this many animation frames. */
const clockInterval = 3;

/** The clock. Its width depends only on the number of characters, as in Digits. */
function Clock({ player }: { player: Player }) {
  const shown = useRef({ text: "", frames: 0 });
  const text = useMoving(() => {
    const { time } = now(player).value;
    const { frames } = shown.current;
    if (player.playing.value && frames > 0 && frames < clockInterval) shown.current.frames++;
    else shown.current = { text: clock(time), frames: 1 };
    return shown.current.text;
  }, [player]);
  const letters = useOf(player, (f) => clock(f.time).length);
  return (
    <output class="clock digits" aria-live="off" style={{ width: `${letters}ch` }}>
      <span>{text}</span>
    </output>
  );
}

function Events({ player }: { player: Player }) {
  const { events, time, hash } = usePaced(player, "time");
  return (
    <span class="events wide" data-moment={`${events} ${time}`} title={`hash of all events so far: ${hash}`}>
      event <Digits of={events} />
    </span>
  );
}
