import { useComputed } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { Move } from "../engine/types";
import { Icon, type IconName } from "../shared/figure/targets";
import { type Player, useFrame } from "../shared/player";
import { MenuButton } from "./menu";
import { replaceRun } from "./open";
import { Strip } from "./strip";
import { timingMenu } from "./timing";

export function IconButton(props: {
  icon: IconName;
  label: string;
  onClick: () => unknown;
  isPrimary?: boolean;
  disabled?: boolean;
}) {
  return (
    <button
      type="button"
      class={props.isPrimary ? "button primary" : "button"}
      disabled={props.disabled}
      onClick={props.onClick}
    >
      <Icon name={props.icon} /> {props.label}
    </button>
  );
}

/** A row of buttons of which one is chosen. */
export function Tabs<T extends string>(props: {
  names: readonly T[];
  chosen: string;
  onPick: (name: T) => void;
  children?: ComponentChildren;
}) {
  return (
    <div class="tabs">
      {props.names.map((name) => (
        <button
          key={name}
          type="button"
          aria-pressed={name === props.chosen}
          onClick={() => props.onPick(name)}
        >
          {name}
        </button>
      ))}
      {props.children}
    </div>
  );
}

/** The moves that a visitor is likely to want next. */
export function Offers({ player }: { player: Player }) {
  const offers = useFrame(player, "offers");
  const hasFuture = useComputed(() => player.frame.value?.story.at(-1)?.isFuture).value;
  const iconOf = ({ kind, text }: Move) => (kind === "wait" ? "skip" : text === "heal" ? "join" : "restart");
  const toPresent = () => {
    player.pausedBy.value = "";
    player.isAtPresent.value = true;
  };
  return (
    <div class="offers">
      {!hasFuture &&
        offers.map(({ label, move }) => (
          <IconButton
            key={move.kind + iconOf(move)}
            icon={iconOf(move)}
            label={label}
            onClick={() => player.move(move)}
          />
        ))}
      {player.live.value && !player.isAtPresent.value && (
        <IconButton icon="skip" label="To the present" isPrimary onClick={toPresent} />
      )}
      {player.live.value && (
        <IconButton
          icon="undo"
          label="Open as a scenario"
          onClick={() => replaceRun(player, { kind: "detach" })}
        />
      )}
    </div>
  );
}

/** The buttons that move through time. `hasUndo` adds Undo, for a layout that has no title to put it beside. */
export function Controls({ player, hasUndo }: { player: Player; hasUndo: boolean }) {
  const isPaused = player.pausedBy.value !== "";
  return (
    <>
      <Strip player={player} />
      <div class="row controls">
        {hasUndo && <UndoButton player={player} isCompact />}
        <IconButton icon="back" label="Back" onClick={() => player.step("back")} />
        <IconButton
          icon={isPaused ? "play" : "pause"}
          label={isPaused ? "Play" : "Pause"}
          isPrimary={isPaused}
          onClick={() => player.togglePause()}
        />
        <IconButton icon="step" label="Step" onClick={() => player.step()} />
        <MenuButton class="button" label="Timing" page={() => timingMenu(player)}>
          <Icon name="dials" /> <span class="desk">Timing</span>
        </MenuButton>
      </div>
    </>
  );
}

/** Undoes the last move. It is absent while there is none. */
export function UndoButton(props: { player: Player; isCompact?: boolean; staysVisible?: boolean }) {
  const { player, isCompact = false, staysVisible = false } = props;
  const { canUndo, isLive } = useFrame(player, "setup");
  if (isLive || !(canUndo || staysVisible)) return null;
  return (
    <button
      type="button"
      class={isCompact ? "button" : "text"}
      aria-disabled={!canUndo}
      onClick={() => canUndo && undoOrRedo(player, "undo")}
    >
      <Icon name="undo" /> <span class={isCompact ? "visually-hidden" : undefined}>Undo</span>
    </button>
  );
}

/** Undoes or redoes a move. If that brings later moves back, they wait to be played. */
export async function undoOrRedo(player: Player, kind: "undo" | "redo"): Promise<void> {
  await player.request({ kind });
  if (player.frame.value?.story.at(-1)?.isFuture) player.pausedBy.value ||= "lab";
}
