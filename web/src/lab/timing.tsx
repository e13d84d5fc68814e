// The dials for the speed of disks and links, for the election timeout, and for playback.

import { useEffect, useRef, useState } from "preact/hooks";
import { type Player, type Speed, useFrame } from "../shared/player";
import { formatDuration, millisecond } from "../shared/time";
import { closeMenu, type MenuPage } from "./menu";

export const timingMenu = (player: Player): MenuPage => ({
  title: "Timing",
  items: [],
  content: <Timing player={player} />,
});

/** The positions of each dial, in milliseconds. They are about evenly spaced on a logarithmic scale. */
const scale = [1, 1.5, 2, 3, 5, 7, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500, 700, 1000];

/** With a shorter election timeout, the heartbeats alone would keep the browser busy. */
const minElection = 10;

function Timing({ player }: { player: Player }) {
  const { members, sync: usualSync } = useFrame(player, "timing");
  const [picked, setPicked] = useState<string[]>([]);
  const chosen = members.filter((m) => picked.length === 0 || picked.includes(m.name));
  const toggle = (name: string) =>
    setPicked(picked.includes(name) ? picked.filter((other) => other !== name) : [...picked, name]);

  const setSync = (duration: number) => {
    const factor = Math.max(1, Math.round(duration / Math.max(1, usualSync)));
    for (const { name, sync } of chosen)
      if (sync !== factor * usualSync) void player.act(`disk ${name} slow ${factor}`);
  };

  // Some members stand for a site: their links to the others change, but not those among them.
  const others = members.filter((m) => !chosen.includes(m));
  const peers = others.length > 0 ? others : members;
  const latencies = chosen.flatMap((m) =>
    peers.filter((peer) => peer !== m).map((peer) => m.latencies[members.indexOf(peer)] ?? 0),
  );
  const setLatency = (duration: number) => {
    const [site, rest] = [chosen, others].map((group) => group.map((m) => m.name).join(" "));
    void player.act(`link ${rest && `${site} | ${rest} `}latency ${duration / millisecond}ms`);
  };

  return (
    <div class="timing">
      <fieldset class="choices" aria-label="Members">
        <Choice label="All" isChosen={picked.length === 0} onPick={() => setPicked([])} />
        {members.map(({ name }) => (
          <Choice key={name} label={name} isChosen={picked.includes(name)} onPick={() => toggle(name)} />
        ))}
      </fieldset>
      <Dial name="fsync" values={chosen.map((m) => m.sync)} onSet={setSync} />
      {members.length > 1 && (
        <Dial
          name="Latency"
          hint={others.length > 0 ? "to the other members" : "between members"}
          values={latencies}
          onSet={setLatency}
        />
      )}
      {!player.live.value && <ElectionDial player={player} />}
      <Playback player={player} />
    </div>
  );
}

function Choice({ label, isChosen, onPick }: { label: string; isChosen: boolean; onPick: () => void }) {
  return (
    <button type="button" aria-pressed={isChosen} onClick={onPick}>
      {label}
    </button>
  );
}

function formatRange(low: number, high: number): string {
  const [from, to] = [formatDuration(low), formatDuration(high)];
  return from === to ? to : `${from} to ${to}`;
}

interface SliderProps {
  name: string;
  hint?: string | undefined;
  /** The duration in nanoseconds, and in words. */
  value: number;
  text: string;
  onInput: (value: number) => void;
  /** Gets the value under the knob after a click or a drag, even if that hasn't moved it. */
  onPointerUp?: (value: number) => void;
  onBlur?: () => void;
}

function Slider({ name, hint, value, text, onInput, onPointerUp, onBlur }: SliderProps) {
  const position = scale.findLastIndex((step) => step * millisecond <= value);
  const durationOf = (input: HTMLInputElement) => (scale[input.valueAsNumber] ?? 1) * millisecond;
  return (
    <label>
      <b>{name}</b> <span class="soft">{hint}</span> <b>{text}</b>
      <input
        type="range"
        aria-label={name}
        aria-valuetext={text}
        max={scale.length - 1}
        value={Math.max(0, position)}
        onInput={(event) => onInput(durationOf(event.currentTarget))}
        onPointerUp={(event) => onPointerUp?.(durationOf(event.currentTarget))}
        onBlur={onBlur}
      />
    </label>
  );
}

/** A dial for the chosen members, whose `values` may differ. It makes one move, when the visitor lets go of it. */
function Dial(props: { name: string; hint?: string; values: number[]; onSet: (value: number) => void }) {
  const { name, hint, values, onSet } = props;
  const [turned, setTurned] = useState(0);
  // The menu can close while the dial has the focus, so the last render must not be needed for the move.
  const pendingMove = useRef<(() => void) | null>(null);
  const release = () => {
    pendingMove.current?.();
    pendingMove.current = null;
  };
  useEffect(() => release, []);
  useEffect(() => setTurned(0), [String(values)]);

  const turn = (value: number) => {
    setTurned(value);
    pendingMove.current = () => {
      setTurned(0);
      onSet(value);
    };
  };
  const [lowest, highest] = [Math.min(...values), Math.max(...values)];
  // If the values differ, the knob rests at only one of them, and a click on it gives that value to all.
  const onPointerUp = (value: number) => {
    if (lowest < highest) turn(value);
    release();
  };
  const median = values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? 0;
  const text = turned ? formatDuration(turned) : formatRange(lowest, highest);
  return (
    <Slider
      name={name}
      hint={hint}
      value={turned || median}
      text={text}
      onInput={turn}
      onPointerUp={onPointerUp}
      onBlur={release}
    />
  );
}

/** The election timeout is a setting, so a change would rewrite the past. This dial asks before it starts over. */
function ElectionDial({ player }: { player: Player }) {
  const timing = useFrame(player, "timing");
  const [shortest, setShortest] = useState(timing.minElection);
  const text = formatRange(shortest, (shortest * timing.maxElection) / timing.minElection);
  const startOver = () => {
    closeMenu();
    void player.request({ kind: "setTimeout", text: `${shortest / millisecond}ms` });
  };
  return (
    <>
      <Slider
        name="Election timeout"
        value={shortest}
        text={text}
        onInput={(value) => setShortest(Math.max(value, minElection * millisecond))}
      />
      <div class="row scale soft" aria-hidden="true">
        {["1 ms", "10", "100", "1 s"].map((label) => (
          <span key={label}>{label}</span>
        ))}
      </div>
      <div role="status" class="row consequence">
        {shortest === timing.minElection ? (
          <span class="soft">A leader sends a heartbeat every {formatDuration(timing.heartbeat)}.</span>
        ) : (
          <>
            <span>This timeout needs a new run.</span>
            <button type="button" class="button primary end" onClick={startOver}>
              Start over
            </button>
          </>
        )}
      </div>
    </>
  );
}

const speeds: [Speed, string][] = [
  [0.25, "¼×"],
  [1, "1×"],
  [4, "4×"],
  ["real time", "Real time"],
];

function Playback({ player }: { player: Player }) {
  const choose = (speed: Speed) => {
    player.speed.value = speed;
  };
  return (
    <fieldset class="choices" aria-label="Playback">
      <span class="soft">Playback</span>
      {speeds.map(([speed, label]) => (
        <Choice
          key={label}
          label={label}
          isChosen={speed === player.speed.value}
          onPick={() => choose(speed)}
        />
      ))}
    </fieldset>
  );
}
