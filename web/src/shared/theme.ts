import { effect, signal } from "@preact/signals";
import { readSetting, writeSetting } from "./storage";

export type Theme = "auto" | "light" | "dark";

const themeKey = "castaway.theme";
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

/** Whether the screen is black, so that the audience looks at the speaker. */
export const screenBlanked = signal(false);

function storedTheme(): Theme {
  const value = readSetting(themeKey);
  return value === "light" || value === "dark" ? value : "auto";
}

/** The active theme: light or dark. */
function resolvedTheme(): "light" | "dark" {
  if (theme.value !== "auto") return theme.value;
  return matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
}

export function toggleTheme(): void {
  theme.value = resolvedTheme() === "dark" ? "light" : "dark";
}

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

/** The zoom of the presenter theme: 14 pixels become 24 at 1280 by 720, and more on larger screens. */
function presenterZoom(width: number, height: number): number {
  return Math.max(1, (24 / 14) * Math.min(width / 1280, height / 720));
}
