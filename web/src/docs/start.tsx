import { render } from "preact";
import { cacheFiles, installServiceWorker } from "../shared/service-worker";
import { applyTheme } from "../shared/theme";
import { openSearch, SearchDialog, siteRoot } from "./search-dialog";

const all = (selector: string, within: ParentNode = document) => [
  ...within.querySelectorAll<HTMLElement>(selector),
];

/** Adds search, copy buttons and the menu to a prerendered page of the documentation. */
export function startDocs(): void {
  applyTheme();
  render(<SearchDialog />, document.body.appendChild(document.createElement("div")));
  onClick(".search-button", openSearch);
  onClick(".menu-button", toggleMenu);
  onClick(".copy", copyCode);
  addEventListener("keydown", onKeyDown);
  addEventListener("scroll", markCurrentSection);
  markCurrentSection();
  revealCurrentPage();
  addEventListener("load", keepGuideOffline);
}

function keepGuideOffline(): void {
  const files = all("script[src], link[rel=stylesheet], img").map(
    (element) => element.getAttribute("src") ?? element.getAttribute("href") ?? "",
  );
  installServiceWorker(siteRoot);
  cacheFiles([location.href, ...files]);
}

function onClick(selector: string, handler: (button: HTMLElement) => void): void {
  for (const button of all(selector)) button.addEventListener("click", () => handler(button));
}

function onKeyDown(event: KeyboardEvent): void {
  const isSlash = event.key === "/" && !(event.target as Element).closest("dialog[open]");
  const isControlK = event.key === "k" && (event.ctrlKey || event.metaKey);
  if (!isSlash && !isControlK) return;
  event.preventDefault();
  void openSearch();
}

function toggleMenu(button: HTMLElement): void {
  button.setAttribute("aria-expanded", String(button.getAttribute("aria-expanded") === "false"));
  revealCurrentPage();
}

/** Scrolls the list of pages, but not the window, if the current page is far down in it. */
function revealCurrentPage(): void {
  const [list, link] = all("#docs-pages, #docs-pages [aria-current]");
  if (list && link && link.offsetTop > list.clientHeight * 0.75)
    list.scrollTop = link.offsetTop - list.clientHeight / 2;
}

function markCurrentSection(): void {
  const heading = all("article :is(h2, h3)").findLast((h) => h.getBoundingClientRect().top < innerHeight / 5);
  for (const link of all("nav.contents a")) {
    link.setAttribute("aria-current", String(link.getAttribute("href") === `#${heading?.id}`));
  }
}

/** Copies a block of code. Of a terminal session, it copies only the commands. */
async function copyCode(button: HTMLElement): Promise<void> {
  const code = button.closest(".code")?.querySelector("code");
  if (!code) return;
  const commands = all(".command", code).map((command) => command.textContent);
  try {
    await navigator.clipboard.writeText(commands.join("\n") || code.textContent);
    button.textContent = "Copied";
  } catch {
    // A page that another machine serves over plain HTTP has no clipboard.
    getSelection()?.selectAllChildren(code);
    button.textContent = "Selected";
  }
  setTimeout(() => button.replaceChildren("Copy"), 2000);
}
