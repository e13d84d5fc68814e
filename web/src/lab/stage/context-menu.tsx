import type { RefObject } from "preact";
import { useCallback, useState } from "preact/hooks";
import type { Point } from "../../shared/geometry";
import type { Player } from "../../shared/playback/player";
import { inspectMember } from "../state/view-options";
import type { MenuItem } from "./menu-items";
import { type MenuTarget, TargetMenu } from "./target-menu";

/**
 * Opens the context menu of `target`. `at` is a point in the diagram, a mouse event, or an element to open
 * it at.
 */
export type OpenMenu = (target: MenuTarget, at: Point | MouseEvent | Element) => void;

/** The target and position of the open context menu. */
interface MenuState {
  target: MenuTarget;
  at: Point;
  /** The element to refocus when the menu closes. */
  previousFocus: Element | null;
}

/** The arguments of useContextMenu. Menus are positioned relative to `container`. */
interface ContextMenuOptions {
  player: Player;
  container: RefObject<HTMLElement | null>;
  /** The factor from diagram coordinates to CSS pixels. */
  scale: number;
  onConsole: (member: number) => void;
}

/**
 * Manages the diagram's context menu. Returns its current target, a function that opens it, and the element
 * to render.
 */
export function useContextMenu({ player, container, scale, onConsole }: ContextMenuOptions) {
  const [opened, setOpened] = useState<MenuState | null>(null);
  const open = useCallback<OpenMenu>(
    (target, where) => {
      // Pause, or the message would be delivered before the user has read its menu.
      if (target.kind === "message") player.pause();
      const inViewport = where instanceof Element || where instanceof MouseEvent;
      const at = inViewport
        ? relativePosition(where, container.current)
        : { x: where.x * scale, y: where.y * scale };
      setOpened({ target, at, previousFocus: document.activeElement });
    },
    [player, container, scale],
  );
  const close = () => {
    setOpened(null);
    const from = opened?.previousFocus;
    if (from instanceof HTMLElement || from instanceof SVGElement) from.focus();
  };
  const pick = ({ action, navigate }: MenuItem) => {
    close();
    if (action !== undefined) void player.act(action);
    if (!navigate) return;
    if ("console" in navigate) onConsole(navigate.console);
    if ("inspect" in navigate) inspectMember(navigate.inspect);
    if ("seek" in navigate) void player.seek(navigate.seek);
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
 * Returns the position of a mouse event, or of an element's center, relative to the top left corner of
 * `container`. The result is in pixels before any CSS zoom.
 */
function relativePosition(where: MouseEvent | Element, container: HTMLElement | null): Point {
  const bounds = container?.getBoundingClientRect();
  const zoom = bounds && container?.clientWidth ? bounds.width / container.clientWidth : 1;
  const box =
    where instanceof Element ? where.getBoundingClientRect() : new DOMRect(where.clientX, where.clientY);
  return {
    x: (box.x + box.width / 2 - (bounds?.x ?? 0)) / zoom,
    y: (box.y + box.height / 2 - (bounds?.y ?? 0)) / zoom,
  };
}
