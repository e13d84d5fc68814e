import type { RefObject } from "preact";
import { useCallback, useState } from "preact/hooks";
import type { Point } from "../../shared/geometry";
import type { Player } from "../../shared/playback/player";
import { inspectMember } from "../state/view-options";
import type { MenuItem } from "./menu-items";
import { type MenuTarget, TargetMenu } from "./target-menu";

/** Opens the menu of a target: at a point of the stage, where the pointer is, or at an element. */
export type OpenMenu = (target: MenuTarget, at: Point | MouseEvent | Element) => void;

interface MenuState {
  target: MenuTarget;
  at: Point;
  /** The element that had the focus. It gets the focus back. */
  previousFocus: Element | null;
}

interface ContextMenuOptions {
  player: Player;
  container: RefObject<HTMLElement | null>;
  /** The magnification of the stage. */
  scale: number;
  onConsole: (member: number) => void;
}

/** The menus of members, links, messages and clients. Only one is open at a time. */
export function useContextMenu({ player, container, scale, onConsole }: ContextMenuOptions) {
  const [opened, setOpened] = useState<MenuState | null>(null);
  const open = useCallback<OpenMenu>(
    (target, where) => {
      // Otherwise the message would arrive before the user has read its menu.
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
 * Returns the position of the pointer or of an element's center within the container, correcting for the
 * presenter theme's zoom.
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
