import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import type { MarkKind } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { formatTime, speeds } from "../../shared/time";
import { Digits } from "../ui/digits";
import { latestFrame, useAnimatedText, useFrameSelector, useTextFrame } from "../ui/frame-hooks";
import { Next, Pause, Play, Previous, Redo, StepBack, StepForward, ToEnd, ToStart, Undo } from "../ui/icons";
import { memoized } from "../ui/memoized";
import { LiveStatus } from "./live-controls";

/** The toolbar for playing, pausing and seeking through a simulation run. */
export function PlaybackControls({ player, children }: { player: Player; children: ComponentChildren }) {
  const marked = useFrameSelector(player, (f) => (f.tracks?.marks ?? []).length > 0);
  const canUndo = useFrameSelector(player, (f) => f.canUndo);
  const canRedo = useFrameSelector(player, (f) => f.canRedo);
  return (
    <div class="bar playback-controls">
      <PlaybackButtons player={player} canUndo={canUndo} canRedo={canRedo} />
      <FindButtons player={player} marked={marked} />
      <SpeedControls player={player} />
      <PlayheadStatus player={player} />
      {children}
    </div>
  );
}

/** The player to control, and whether it has a user action to undo or redo. */
interface PlaybackButtonsProps {
  player: Player;
  canUndo: boolean;
  canRedo: boolean;
}

/** The buttons to play, pause, step, jump to either end of the run, undo and redo. */
const PlaybackButtons = memoized(({ player, canUndo, canRedo }: PlaybackButtonsProps) => {
  const playing = player.playing.value;
  return (
    <>
      <IconButton label="To the start" keys="Home" run={() => player.seek(0)}>
        <ToStart />
      </IconButton>
      <IconButton label="Step back" keys="←" run={() => player.step(-1)}>
        <StepBack />
      </IconButton>
      <button
        type="button"
        class="primary play"
        title="Play or pause (Space)"
        onClick={() => player.toggle()}
      >
        {playing ? <Pause /> : <Play />}
        {playing ? "Pause" : "Play"}
      </button>
      <IconButton label="Step forward" keys="→" run={() => player.step(1)}>
        <StepForward />
      </IconButton>
      <IconButton
        label="To the latest moment so far"
        keys="End"
        run={() => player.seek(player.frame.peek()?.head ?? 0)}
      >
        <ToEnd />
      </IconButton>
      <div class="undo">
        <IconButton label="Undo" keys="Ctrl Z" disabled={!canUndo} run={() => player.undo()}>
          <Undo />
        </IconButton>
        <IconButton label="Redo" keys="Ctrl Shift Z" disabled={!canRedo} run={() => player.redo()}>
          <Redo />
        </IconButton>
      </div>
    </>
  );
});

/** A toolbar button's label, shortcut hint (`keys`), click handler (`run`) and icon (`children`). */
interface IconButtonProps {
  label: string;
  keys: string;
  disabled?: boolean;
  run: () => unknown;
  children: ComponentChildren;
}

/** An icon-only button that calls `run`. Its tooltip shows `label` and the keyboard shortcut `keys`. */
function IconButton({ label, keys, disabled, run, children }: IconButtonProps) {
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

/** The kinds of events that have previous and next buttons, with their labels and shortcut keys. */
const findTargets: readonly { mark: MarkKind; label: string; key: string }[] = [
  { mark: "election", label: "election", key: "E" },
  { mark: "commit", label: "commit", key: "O" },
  { mark: "response", label: "response", key: "N" },
  { mark: "fault", label: "fault", key: "F" },
  { mark: "caption", label: "mark", key: "M" },
];

/**
 * Buttons that seek to the next or previous election, commit, response or fault. If `marked` is set, there
 * are also buttons for the bookmarks that the scenario defines.
 */
const FindButtons = memoized(({ player, marked }: { player: Player; marked: boolean }) => {
  return (
    <div class="find-buttons">
      {findTargets
        .filter((f) => f.mark !== "caption" || marked)
        .map(({ mark, label, key }) => (
          // biome-ignore lint/a11y/useSemanticElements: these are toolbar buttons, not form fields for a <fieldset>.
          <div key={mark} class="find-button" role="group" aria-label={label}>
            <button
              type="button"
              title={`To the previous ${label} (Shift ${key})`}
              aria-label={`Previous ${label}`}
              onClick={() => void player.find(mark, -1)}
            >
              <Previous />
            </button>
            <button
              type="button"
              title={`To the next ${label} (${key})`}
              aria-label={`Next ${label}`}
              onClick={() => void player.find(mark, 1)}
            >
              {label} <Next />
            </button>
          </div>
        ))}
    </div>
  );
});

/** The playback speed dropdown and the "skip idle" checkbox. */
const SpeedControls = memoized(({ player }: { player: Player }) => {
  return (
    <>
      <label class="select-label">
        <span class="speed-label">speed </span>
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
      <label class="check" title="Fast-forward while only heartbeats are in flight">
        <input
          type="checkbox"
          aria-label="Skip idle time"
          checked={player.skipIdle.value}
          onChange={(event) => {
            player.skipIdle.value = event.currentTarget.checked;
          }}
        />
        skip idle
      </label>
    </>
  );
});

/** Shows why playback stopped on its own: the scenario's end, a violation, or the time limit of a run. */
function HaltMessage({ player }: { player: Player }) {
  const violated = useFrameSelector(player, (f) => f.verdict.cause !== undefined);
  const text = {
    "": "",
    end: "the scenario ends here",
    still: violated ? "stopped at a violation" : "a run ends after an hour",
  }[player.haltReason.value];
  return (
    <span role="status" class={text && "halted"}>
      {text}
    </span>
  );
}

/** Shows the simulated time, the event count, and whether playback is live, rewound or halted. */
function PlayheadStatus({ player }: { player: Player }) {
  const past = useFrameSelector(player, (f) => f.time < f.head);
  const live = player.live.value;
  return (
    <div class="aside">
      <HaltMessage player={player} />
      {live && <LiveStatus live={live} player={player} />}
      {past && !live && (
        <span class="past" title="If you change something here, a new branch starts">
          in the past<span class="visually-hidden">: if you change something here, a new branch starts</span>
        </span>
      )}
      <Clock player={player} />
      <EventCount player={player} />
    </div>
  );
}

/** During playback, the clock is updated once in this many animation frames. */
const clockInterval = 3;

/** Shows the simulated time. Its width is fixed per character count, so that updates cause no reflow. */
function Clock({ player }: { player: Player }) {
  const shown = useRef({ text: "", frames: 0 });
  const text = useAnimatedText(() => {
    const { time } = latestFrame(player).value;
    const { frames } = shown.current;
    if (player.playing.value && frames > 0 && frames < clockInterval) shown.current.frames++;
    else shown.current = { text: formatTime(time), frames: 1 };
    return shown.current.text;
  }, [player]);
  const letters = useFrameSelector(player, (f) => formatTime(f.time).length);
  return (
    <output class="clock digits" aria-live="off" style={{ width: `${letters}ch` }}>
      <span>{text}</span>
    </output>
  );
}

/** Shows the number of simulator events up to the playhead, with their hash as a tooltip. */
function EventCount({ player }: { player: Player }) {
  const { events, time, hash } = useTextFrame(player, "time");
  return (
    <span class="events wide" data-moment={`${events} ${time}`} title={`hash of all events so far: ${hash}`}>
      event <Digits value={events} />
    </span>
  );
}
