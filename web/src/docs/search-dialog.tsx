import { computed, signal } from "@preact/signals";
import { createRef } from "preact";
import { cacheFiles } from "../shared/service-worker";
import { createSearch, type Result, type Search } from "./search";

/** This script is in docs/assets. */
export const siteRoot = import.meta.url.replace(/docs\/assets\/[^/]*$/, "");

const dialog = createRef<HTMLDialogElement>();
const search = signal<Search | "unused" | "loading" | "failed">("unused");
const query = signal("");
const selected = signal(0);
/** Whether Enter was pressed while the index was loading. Typing or reopening the dialog takes that back. */
let isEnterPending = false;
const results = computed(() => (typeof search.value === "function" ? search.value(query.value) : []));

/** Opens the dialog. The index is downloaded the first time. */
export async function openSearch(): Promise<void> {
  isEnterPending = false;
  if (!dialog.current?.open) dialog.current?.showModal();
  dialog.current?.querySelector("input")?.select();
  if (search.value !== "unused" && search.value !== "failed") return;

  search.value = "loading";
  try {
    const url = `${siteRoot}docs/search.json`;
    const response = await fetch(url);
    search.value = createSearch(await response.json());
    cacheFiles([url]);
  } catch {
    search.value = "failed";
  }

  if (isEnterPending) openSelected();
}

function openSelected(): void {
  const result = results.value[selected.value];
  if (!result || !dialog.current?.open) return;
  closeSearch();
  location.assign(urlOf(result));
}

const closeSearch = () => dialog.current?.close();
const optionId = (position: number) => `search-result-${position}`;
const urlOf = ({ url }: Result) => new URL(url, siteRoot).href;

function select(position: number): void {
  selected.value = position;
  document.getElementById(optionId(position))?.scrollIntoView({ block: "nearest" });
}

function onKeyDown(event: KeyboardEvent): void {
  if (event.isComposing) return;
  if (event.key === "Enter" && search.value === "loading") isEnterPending = true;

  const count = results.value.length;
  if (count === 0) return;
  if (event.key === "ArrowDown") select((selected.value + 1) % count);
  else if (event.key === "ArrowUp") select((selected.value + count - 1) % count);
  else if (event.key === "Enter") openSelected();
  else return;
  event.preventDefault();
}

function status(): string {
  if (search.value === "failed")
    return "The search index couldn’t be loaded. Check your connection and open the search again.";
  if (query.value.trim() === "") return "Type a topic, a flag, a function, or an error message.";
  if (search.value === "loading") return "Loading the index…";
  if (results.value.length === 0) return `No results for “${query.value}”.`;
  return "Select a result with the arrow keys and open it with Enter.";
}

export function SearchDialog() {
  const hasResults = results.value.length > 0;
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: this is a click on the backdrop, and Escape does the same.
    <dialog
      ref={dialog}
      class="search"
      aria-label="Search"
      onClick={(event) => event.target === dialog.current && closeSearch()}
    >
      <div class="search-field">
        <input
          type="text"
          role="combobox"
          aria-label="Search the docs"
          aria-controls="search-results"
          aria-expanded={hasResults}
          aria-activedescendant={hasResults ? optionId(selected.value) : undefined}
          placeholder="Search the docs"
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          onKeyDown={onKeyDown}
          onInput={(event) => {
            query.value = event.currentTarget.value;
            isEnterPending = false;
            select(0);
          }}
        />
        <button type="button" onClick={closeSearch}>
          Close
        </button>
      </div>
      <div id="search-results" role="listbox" aria-label="Results" hidden={!hasResults}>
        {results.value.map((result, position) => (
          <Option key={position} result={result} position={position} />
        ))}
      </div>
      <p role="status">{status()}</p>
    </dialog>
  );
}

function Option({ result, position }: { result: Result; position: number }) {
  const { page, heading, excerpt, pattern } = result;
  const marked = (text: string) =>
    text.split(pattern).map((part, i) => (i % 2 === 1 ? <mark key={i}>{part}</mark> : part));
  return (
    <a
      id={optionId(position)}
      role="option"
      aria-selected={position === selected.value}
      href={urlOf(result)}
      onClick={closeSearch}
    >
      <b>{marked(heading)}</b> {page !== heading && <small>{page}</small>} <span>{marked(excerpt)}</span>
    </a>
  );
}
