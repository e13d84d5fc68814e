import { effect, signal } from "@preact/signals";
import { readSetting, writeSetting } from "./storage";

/** A colour theme. "auto" follows the system's preference. */
export type Theme = "auto" | "light" | "dark";

/** The localStorage key of the colour theme. */
const themeKey = "castaway.theme";

/** The localStorage key that records whether the presenter theme (large text for projectors) is on. */
const presenterKey = "castaway.presenter";

/** The chosen theme; auto follows the system. */
export const theme = signal<Theme>(storedTheme());

/**
 * Whether the presenter theme is on: larger text, more contrast, one pane at a time. It can be light or
 * dark.
 */
export const presenter = signal(readSetting(presenterKey) === "on");

/** Whether only one pane is visible at a time, as on phones and in the presenter theme. */
export const singlePane = signal(false);

/** Whether the user has blacked out the screen, as presenters do during a talk. */
export const screenBlanked = signal(false);

/** Returns the colour theme saved in localStorage, or "auto" if there is none. */
function storedTheme(): Theme {
  const value = readSetting(themeKey);
  return value === "light" || value === "dark" ? value : "auto";
}

/** Returns the theme in effect, resolving "auto" to the system's preference. */
function resolvedTheme(): "light" | "dark" {
  if (theme.value !== "auto") return theme.value;
  return matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
}

/** Switches between the light and dark colour themes. */
export function toggleTheme(): void {
  theme.value = resolvedTheme() === "dark" ? "light" : "dark";
}

/** Turns the presenter theme (large text for projectors) on or off. */
export function togglePresenter(): void {
  presenter.value = !presenter.value;
}

/** Applies the theme to the document and saves it, now and after each change. */
export function applyTheme(): void {
  const root = document.documentElement;
  const narrow = matchMedia("(max-width: 900px)");
  effect(() => {
    root.dataset.theme = theme.value;
    writeSetting(themeKey, theme.value === "auto" ? null : theme.value);
  });
  effect(() => {
    root.toggleAttribute("data-presenter", presenter.value);
    writeSetting(presenterKey, presenter.value ? "on" : null);
    measure();
  });
  function measure(): void {
    singlePane.value = narrow.matches || presenter.value;
    root.toggleAttribute("data-single", singlePane.value);
    root.style.setProperty("--zoom", String(presenter.value ? presenterZoom(innerWidth, innerHeight) : 1));
  }
  addEventListener("resize", measure);
}

/**
 * Returns the presenter theme's zoom factor for a window of `width` by `height` pixels. At 1280 by 720, it
 * enlarges 14-pixel text to 24 pixels.
 */
function presenterZoom(width: number, height: number): number {
  return Math.max(1, (24 / 14) * Math.min(width / 1280, height / 720));
}
