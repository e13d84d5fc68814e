import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Point } from "../../shared/geometry";
import type { MenuItem } from "./menu-items";

/** The contents, position and callbacks of a context menu. `label` is its accessible name. */
interface MenuProps {
  label: string;
  header?: ComponentChildren;
  items: MenuItem[];
  at: Point;
  onPick: (item: MenuItem) => void;
  onClose: () => void;
}

/**
 * A context menu. Arrow keys move through it and enter or leave submenus. A letter jumps to the next item
 * that begins with it. Escape or a click elsewhere closes it.
 */
export function Menu({ label, header, items, at, onPick, onClose }: MenuProps) {
  const box = useRef<HTMLElement>(null);
  // Track open submenus by label, because the menu item objects are rebuilt on every simulation update.
  const [path, setPath] = useState<string[]>([]);
  const shown = submenuAt(items, path);
  const field = itemAt(items, path)?.field;
  const back = () => setPath(path.slice(0, -1));
  useLayoutEffect(() => {
    const element = box.current;
    if (!element) return;
    positionMenu(element, at);
    const first = itemElements(element)[path.length > 0 ? 1 : 0] ?? itemElements(element)[0] ?? element;
    (element.querySelector("input") ?? first).focus();
  }, [path.join("/")]);
  useLayoutEffect(() => {
    const outside = (event: PointerEvent) => {
      if (!box.current?.contains(event.target as Node)) onClose();
    };
    document.addEventListener("pointerdown", outside);
    return () => document.removeEventListener("pointerdown", outside);
  }, []);
  const enter = (item: MenuItem) => (item.submenu ? setPath([...path, item.label]) : onPick(item));
  const onKey = (event: KeyboardEvent) => {
    const element = box.current;
    if (!element) return;
    const current =
      shown[itemElements(element).indexOf(document.activeElement as HTMLElement) - (path.length > 0 ? 1 : 0)];
    if (event.key === "ArrowRight" && current?.submenu) enter(current);
    else if ((event.key === "ArrowLeft" || event.key === "Escape") && path.length > 0) back();
    else if (event.key === "Escape" || event.key === "Tab") onClose();
    else if (!moveFocus(event.key, itemElements(element))) return;
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    <section class="menu" aria-label="Actions" ref={box} tabIndex={-1}>
      {header}
      <div role="menu" tabIndex={-1} aria-label={[label, ...path].join(", ")} onKeyDown={onKey}>
        {path.length > 0 && (
          <button type="button" role="menuitem" tabIndex={-1} class="back" onClick={back}>
            ‹ {path.at(-1)}
          </button>
        )}
        {shown.map((item, i) => (
          <MenuButton
            key={item.label}
            item={item}
            separator={item.separator === true && i > 0}
            onPick={() => enter(item)}
          />
        ))}
      </div>
      {field && <ValuePrompt field={field} onBack={back} onPick={(action) => onPick({ label, action })} />}
    </section>
  );
}

/** One row of a context menu, preceded by a horizontal rule if `separator` is set. */
function MenuButton({ item, separator, onPick }: { item: MenuItem; separator: boolean; onPick: () => void }) {
  const id = useId();
  return (
    <>
      {separator && <hr />}
      <button
        type="button"
        role="menuitem"
        tabIndex={-1}
        aria-haspopup={item.submenu ? "menu" : undefined}
        aria-describedby={item.hint ? id : undefined}
        onClick={onPick}
      >
        {item.label}
        {item.submenu && <span class="more" aria-hidden="true" />}
        {item.hint && (
          <span class="hint" id={id} aria-hidden="true">
            {item.hint}
          </span>
        )}
      </button>
    </>
  );
}

/** The value that a menu item prompts for. onPick receives the resulting scenario action. */
interface ValuePromptProps {
  field: NonNullable<MenuItem["field"]>;
  onBack: () => void;
  onPick: (action: string) => void;
}

/** A form inside a menu that prompts for the parameter of an action, such as a delay. */
function ValuePrompt({ field: { label, example, action }, onBack, onPick }: ValuePromptProps) {
  const [value, setValue] = useState(example);
  return (
    <form
      class="menu-field"
      onSubmit={(event) => {
        event.preventDefault();
        if (value.trim() !== "") onPick(action(value.trim()));
      }}
      onKeyDown={(event) => {
        event.stopPropagation();
        if (event.key === "Escape") onBack();
      }}
    >
      <label>
        {label}{" "}
        <input
          type="text"
          size={12}
          maxLength={40}
          autocomplete="off"
          spellcheck={false}
          value={value}
          onFocus={(event) => event.currentTarget.select()}
          onInput={(event) => setValue(event.currentTarget.value.replace(/[\n;#]/g, ""))}
        />
      </label>
      <button type="submit" class="primary">
        Apply
      </button>
    </form>
  );
}

/** Returns the menu item reached by following the labels in `path` through nested submenus. */
function itemAt(items: MenuItem[], path: string[]): MenuItem | undefined {
  const within = submenuAt(items, path.slice(0, -1));
  return path.length > 0 ? within.find((c) => c.label === path.at(-1)) : undefined;
}

/** Returns the submenu at a path of labels, skipping labels that no longer exist. */
function submenuAt(items: MenuItem[], path: string[]): MenuItem[] {
  let shown = items;
  for (const label of path) shown = shown.find((c) => c.label === label)?.submenu ?? shown;
  return shown;
}

/** Positions the menu `element` near `at`, within the window. On small screens, CSS positions it. */
function positionMenu(element: HTMLElement, at: Point): void {
  if (matchMedia("(max-width: 900px)").matches) return;
  const { width, height } = element.getBoundingClientRect();
  const zoom = width / element.offsetWidth;
  const x = Math.min(at.x + 8, innerWidth - width - 4) / zoom;
  const y = Math.min(at.y, innerHeight - height - 4) / zoom;
  element.style.left = `${Math.max(4, x)}px`;
  element.style.top = `${Math.max(4, y)}px`;
}

/** Returns the DOM elements of the items of `menu`, in order. */
function itemElements(menu: HTMLElement): HTMLElement[] {
  return [...menu.querySelectorAll<HTMLElement>("[role=menuitem]")];
}

/**
 * Moves the focus among `menuItems` if `key` is Up, Down, Home, End or an item's initial letter. Returns
 * whether `key` was handled.
 */
function moveFocus(key: string, menuItems: HTMLElement[]): boolean {
  const current = menuItems.indexOf(document.activeElement as HTMLElement);
  const to = (i: number) => menuItems[(i + menuItems.length) % menuItems.length]?.focus();
  const steps: Record<string, number> = { ArrowDown: current + 1, ArrowUp: current - 1, Home: 0, End: -1 };
  const step = steps[key];
  if (step !== undefined) {
    to(step);
    return true;
  }
  if (!/^[a-z0-9]$/i.test(key)) return false;
  const after = [...menuItems.slice(current + 1), ...menuItems.slice(0, current + 1)];
  after.find((e) => e.textContent?.toLowerCase().startsWith(key.toLowerCase()))?.focus();
  return true;
}
