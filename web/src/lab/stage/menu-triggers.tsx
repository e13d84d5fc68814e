import type { RefObject } from "preact";
import { useCallback, useState } from "preact/hooks";
import type { Point } from "../../shared/geometry";
import type { Player } from "../../shared/playback/player";
import { inspect } from "../state/frame-options";
import type { Choice } from "./menu-items";
import { type Target, TargetMenu } from "./target-menu";

/** Opens the menu of a target: at a point of the stage, where the pointer is, or at an element. */
export type Open = (target: Target, at: Point | MouseEvent | Element) => void;

interface Opened {
  target: Target;
  at: Point;
  /** The element that had the focus. It gets the focus back. */
  from: Element | null;
}

export interface HandlesProps {
  player: Player;
  field: RefObject<HTMLElement | null>;
  /** The magnification of the stage. */
  scale: number;
  onConsole: (member: number) => void;
}

/** The menus of members, links, messages and clients. Only one is open at a time. */
export function useHandles({ player, field, scale, onConsole }: HandlesProps) {
  const [opened, setOpened] = useState<Opened | null>(null);
  const open = useCallback<Open>(
    (target, where) => {
      // Otherwise the message would arrive before the user has read its menu.
      if (target.kind === "message") player.pause();
      const seen = where instanceof Element || where instanceof MouseEvent;
      const at = seen ? within(where, field.current) : { x: where.x * scale, y: where.y * scale };
      setOpened({ target, at, from: document.activeElement });
    },
    [player, field, scale],
  );
  const close = () => {
    setOpened(null);
    const from = opened?.from;
    if (from instanceof HTMLElement || from instanceof SVGElement) from.focus();
  };
  const pick = ({ act, go }: Choice) => {
    close();
    if (act !== undefined) void player.act(act);
    if (!go) return;
    if ("console" in go) onConsole(go.console);
    if ("inspect" in go) inspect(go.inspect);
    if ("seek" in go) void player.seek(go.seek);
  };
  const menu = opened && (
    <TargetMenu
      key={JSON.stringify(opened.target)}
      player={player}
      target={opened.target}
      at={opened.at}
      onPick={pick}
      onClose={close}
    />
  );
  return { target: opened?.target ?? null, open, menu };
}

/**
 * Returns the position of the pointer or of an element's center within the container, correcting for the
 * presenter theme's zoom.
 */
function within(where: MouseEvent | Element, field: HTMLElement | null): Point {
  const around = field?.getBoundingClientRect();
  const zoom = around && field?.clientWidth ? around.width / field.clientWidth : 1;
  const box =
    where instanceof Element ? where.getBoundingClientRect() : new DOMRect(where.clientX, where.clientY);
  return {
    x: (box.x + box.width / 2 - (around?.x ?? 0)) / zoom,
    y: (box.y + box.height / 2 - (around?.y ?? 0)) / zoom,
  };
}
