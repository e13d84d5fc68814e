import { describe, expect, it } from "vitest";
import { keyCombination, shortcutGroups } from "../src/lab/shell/shortcuts";

const pressed = (key: string, held: Partial<KeyboardEvent> = {}) =>
  keyCombination({
    ctrlKey: false,
    metaKey: false,
    altKey: false,
    shiftKey: false,
    key,
    ...held,
  } as KeyboardEvent);

describe("shortcuts", () => {
  it.each([
    [pressed("e"), "e"],
    [pressed("E", { shiftKey: true }), "Shift+e"],
    [pressed("E"), "e"], // caps lock
    [pressed("?", { shiftKey: true }), "?"],
    [pressed("+", { shiftKey: true }), "+"],
    [pressed("ArrowLeft", { shiftKey: true }), "Shift+ArrowLeft"],
    [pressed("z", { metaKey: true }), "Ctrl+z"],
    [pressed("Z", { ctrlKey: true, shiftKey: true }), "Ctrl+Shift+z"],
    [pressed("c", { ctrlKey: true }), "Ctrl+c"],
    [pressed(" "), " "],
  ])("%s", (got, want) => expect(got).toBe(want));

  it("are unique", () => {
    const all = shortcutGroups.flatMap((table) => table.shortcuts.flatMap((key) => key.combinations));
    expect(all.filter((key, i) => all.indexOf(key) !== i)).toEqual([]);
  });

  it("do not override the browser's own", () => {
    const all = shortcutGroups.flatMap((table) => table.shortcuts.flatMap((key) => key.combinations));
    for (const key of ["Ctrl+c", "Ctrl+r", "Ctrl+f", "Tab", "Enter", "Escape"])
      expect(all).not.toContain(key);
  });
});
