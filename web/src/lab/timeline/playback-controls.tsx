import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import type { MarkKind } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { formatTime, speeds } from "../../shared/time";
import {
  latestFrame,
  useAnimatedText,
  useDiagramFrame,
  useFrameSelector,
  useTextFrame,
} from "../ui/frame-hooks";
import { Next, Pause, Play, Previous, Redo, StepBack, StepForward, ToEnd, ToStart, Undo } from "../ui/icons";
import { memoized } from "../ui/memoized";
import { DetachButton, LiveStatus } from "./live-controls";
import { Timeline } from "./timeline";

/** The row below the cluster: play, step, and the whole run as one track. */
export function TimeBar({ player }: { player: Player }) {
  const playing = player.playing.value;
  const canUndo = useFrameSelector(player, (f) => f.canUndo);
  return (
    <div class="time-bar" data-speed={speeds.find((s) => s.value === player.speed.value)?.label}>
      <button
        type="button"
        class="primary play"
        title="Play or pause (Space)"
        onClick={() => player.toggle()}
      >
        {playing ? <Pause /> : <Play />}
        {playing ? "Pause" : "Play"}
      </button>
      <button type="button" class="step" title="One event back (←)" onClick={() => void player.step(-1)}>
        <StepBack />
        Back
      </button>
      <button type="button" class="step" title="One event forward (→)" onClick={() => void player.step(1)}>
        Step
        <StepForward />
      </button>
      {canUndo && (
        <IconButton label="Undo" keys="Ctrl Z" run={() => player.undo()}>
          <Undo />
        </IconButton>
      )}
      <Overview player={player} />
      <PlayheadStatus player={player} />
    </div>
  );
}

function Overview({ player }: { player: Player }) {
  const { tracks, head } = useDiagramFrame(player, "tracks", "head");
  return tracks ? <Timeline overview tracks={tracks} members={[]} head={head} player={player} /> : null;
}

/** The buttons that jump to either end of the run or to an event, and that redo an action. */
export const SeekButtons = memoized(({ player }: { player: Player }) => {
  const marked = useFrameSelector(player, (f) => (f.tracks?.marks ?? []).length > 0);
  const canRedo = useFrameSelector(player, (f) => f.canRedo);
  return (
    <div class="seek-buttons">
      <IconButton label="To the start" keys="Home" run={() => player.seek(0)}>
        <ToStart />
      </IconButton>
      <FindButtons player={player} marked={marked} />
      <IconButton
        label="To the latest moment so far"
        keys="End"
        run={() => player.seek(player.frame.peek()?.head ?? 0)}
      >
        <ToEnd />
      </IconButton>
      <IconButton label="Redo" keys="Ctrl Shift Z" disabled={!canRedo} run={() => player.redo()}>
        <Redo />
      </IconButton>
      <EventCount player={player} />
    </div>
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
    <>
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
    </>
  );
});

/** The playback speed dropdown and the "skip idle" checkbox. */
export const SpeedControls = memoized(({ player }: { player: Player }) => {
  return (
    <>
      <label class="select-label">
        speed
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

/** Shows the simulated time, and whether playback is live, rewound or halted. */
function PlayheadStatus({ player }: { player: Player }) {
  const past = useFrameSelector(player, (f) => f.time < f.head);
  const live = player.live.value;
  const { events, time } = useTextFrame(player, "time");
  return (
    <div class="playhead-status" data-moment={`${events} ${time}`}>
      <Clock player={player} />
      <HaltMessage player={player} />
      {live && <LiveStatus live={live} player={player} />}
      {past && !live && (
        <span class="past" title="If you change something here, a new branch starts">
          in the past<span class="visually-hidden">: if you change something here, a new branch starts</span>
        </span>
      )}
      {live && <DetachButton live={live} />}
    </div>
  );
}

/** During playback, the clock is updated once in this many animation frames. */
const clockInterval = 3;

/** Shows the simulated time. */
function Clock({ player }: { player: Player }) {
  const shown = useRef({ text: "", frames: 0 });
  const text = useAnimatedText(() => {
    const { time } = latestFrame(player).value;
    const { frames } = shown.current;
    if (player.playing.value && frames > 0 && frames < clockInterval) shown.current.frames++;
    else shown.current = { text: formatTime(time), frames: 1 };
    return shown.current.text;
  }, [player]);
  return (
    <output class="clock" aria-live="off">
      {text}
    </output>
  );
}

/** Shows the number of simulator events up to the playhead, with their hash as a tooltip. */
function EventCount({ player }: { player: Player }) {
  const { events, hash } = useTextFrame(player, "time");
  return (
    <span class="soft" title={`hash of all events so far: ${hash}`}>
      event {events}
    </span>
  );
}
