import { signal } from "@preact/signals";
import { useLayoutEffect } from "preact/hooks";
import type { Point } from "../../shared/geometry";
import type { Player } from "../../shared/playback/player";
import { inspectMember } from "../state/view-options";
import { consoleMember } from "../state/view-state";
import type { MenuItem } from "./menu-items";
import { type MenuTarget, TargetMenu } from "./target-menu";

/** The open context menu: its target, its position in the window, and the element to refocus afterwards. */
export const openedMenu = signal<{ target: MenuTarget; at: Point; previousFocus: Element | null } | null>(
  null,
);

/** Opens the context menu of `target` at the pointer, or beside an element. */
export function openMenu(target: MenuTarget, where: MouseEvent | Element | null): void {
  const box =
    where instanceof MouseEvent ? new DOMRect(where.clientX, where.clientY) : where?.getBoundingClientRect();
  openedMenu.value = {
    target,
    at: { x: box?.right ?? 0, y: box?.top ?? 0 },
    previousFocus: document.activeElement,
  };
}

/** The lab's only context menu. */
export function ContextMenu({ player }: { player: Player }) {
  const opened = openedMenu.value;
  useLayoutEffect(() => {
    // Pause, or the message would be delivered before the user has read its menu.
    if (opened?.target.kind === "message") player.pause();
  }, [player, opened]);
  if (!opened) return null;

  const close = () => {
    openedMenu.value = null;
    const from = opened.previousFocus;
    if (from instanceof HTMLElement || from instanceof SVGElement) from.focus({ preventScroll: true });
  };
  const pick = ({ action, navigate }: MenuItem) => {
    close();
    if (action !== undefined) void player.act(action);
    if (!navigate) return;
    if ("console" in navigate) {
      consoleMember.value = navigate.console;
      document.getElementById("command")?.focus();
    }
    if ("inspect" in navigate) inspectMember(navigate.inspect);
    if ("seek" in navigate) void player.seek(navigate.seek);
  };
  const { target, at } = opened;
  return (
    <TargetMenu
      key={JSON.stringify(target)}
      player={player}
      target={target}
      at={at}
      onPick={pick}
      onClose={close}
    />
  );
}
