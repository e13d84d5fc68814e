// Everything that the site keeps in the browser, apart from the Terminal's store. Keys and values are formats that
// visitors keep: testdata/stored has samples that must stay readable.
import { signal } from "@preact/signals";

/** Where a value is kept: for all visits, or until the tab is closed. */
type Area = "localStorage" | "sessionStorage";

/** Returns a stored value, or null if it's missing. */
export function readSetting(key: string, area: Area = "localStorage"): string | null {
  try {
    return window[area].getItem(key);
  } catch {
    return null; // the browser may block access to its storage
  }
}

/** Stores a value, or deletes it if it's null. Returns false if the storage is full or blocked. */
export function writeSetting(key: string, value: string | null, area: Area = "localStorage"): boolean {
  try {
    if (value === null) window[area].removeItem(key);
    else window[area].setItem(key, value);
    return true;
  } catch {
    return false;
  }
}

function keysOf(area: Area): string[] {
  try {
    return Object.keys(window[area]);
  } catch {
    return [];
  }
}

/** One saved state of a piece of work. */
export interface Version {
  key: string;
  text: string;
  /** When it was saved, in milliseconds since 1970, or 0 if that isn't known. */
  time: number;
}

/** The versions that localStorage has refused, by key. sessionStorage holds a copy if it can, for a reload. */
export const unsaved = signal<ReadonlyMap<string, string>>(new Map());

/** Counts the changes by any tab, so that a component that lists versions renders again. */
const changes = signal(0);

/** The keys of the versions that this tab may replace, because it wrote them. */
const ownKeys = new Set<string>();

/**
 * Holds the versions of one piece of work, such as the answer to an exercise, and remembers which one this tab is on.
 *
 * Tabs can't overwrite each other, because every save writes a new key (`NAME|TIME|RANDOM`) and then removes the
 * previous version only if this tab wrote it. A tab that continues another tab's version therefore works on a copy.
 * Version 0.1 of the site used the bare NAME as the key, which counts as one more version.
 */
export class Shelf {
  readonly #name: string;
  readonly #names: readonly string[];
  #current: Version | undefined;
  /** Whether this page wrote the current version. */
  #isAuthor = false;
  #isSetAside = false;

  /** Continues the version that this tab was on before a reload, or else the newest one. */
  constructor(name: string, ...olderNames: string[]) {
    this.#name = name;
    this.#names = [name, ...olderNames];

    const key = readSetting(`${tabPrefix}${name}`, "sessionStorage");
    const versions = key === "" ? [] : this.versions();
    this.#current = versions.find((version) => version.key === key) ?? versions[0];
  }

  /** The version that the next save continues. Another tab might have continued or discarded it by now. */
  get current(): Version | undefined {
    return this.#current;
  }

  /** Reports whether a version is the one on the screen. */
  isOpen(version: Version): boolean {
    return version.key === this.#current?.key && !this.#isSetAside;
  }

  /** Returns all versions, newest first. */
  versions(): Version[] {
    const keys = new Set([...keysOf("localStorage"), ...unsaved.peek().keys()]);
    const rank = (key: string) => this.#names.indexOf(key) >>> 0; // bare names come first among undated versions
    return [...keys]
      .filter((key) => this.#names.includes(key.split("|")[0] ?? ""))
      .map((key) => ({ key, text: read(key) ?? "", time: Number(key.split("|")[1]) || 0 }))
      .sort((a, b) => b.time - a.time || rank(a.key) - rank(b.key));
  }

  /** Like `versions`, but also subscribes the calling component to changes. */
  watch(): Version[] {
    void changes.value;
    return this.versions();
  }

  /** Continues a version. Without one, the next save adds a version and replaces none. */
  open(version?: Version): void {
    this.#current = version;
    this.#isAuthor = false;
    this.#isSetAside = false;
    writeSetting(`${tabPrefix}${this.#name}`, version?.key ?? "", "sessionStorage");
  }

  /** Makes the next save add a version instead of replacing the current one. Until then, a reload returns to it. */
  setAside(): void {
    this.#isSetAside = true;
  }

  /** Prepares for an edit of `text`, which might come from a link. It will replace only a version with that text. */
  continueFrom(text: string): void {
    if (text !== this.#current?.text) this.open(this.versions().find((version) => version.text === text));
  }

  /** Lets the next save replace the current version even if another tab wrote it, as when the visitor discards it. */
  adopt(): void {
    if (this.#current) ownKeys.add(this.#current.key);
  }

  /** Saves a text if it has changed. If this tab wrote the current version, that's replaced, or discarded by "". */
  save(text: string): void {
    if (this.#isSetAside) this.open(this.versions().find((version) => version.text === text));
    const old = this.#current;
    if (text === (old?.text ?? "")) return;

    const replaced = old && ownKeys.has(old.key) ? old : undefined;
    if (text !== "") ownKeys.add(this.#add(text, replaced).key);
    else if (replaced) this.discard(replaced);
    else this.open();
  }

  /** Makes the current version the newest one, which doesn't make it this tab's own. */
  renew(): void {
    const old = this.#current;
    if (!old) return;

    const isOwn = ownKeys.has(old.key);
    const { key } = this.#add(old.text, old);
    if (isOwn) ownKeys.add(key);
  }

  /** Writes and opens a new version, which takes the place of `old`. */
  #add(text: string, old: Version | undefined): Version {
    const version = newVersion(this.#name, text, nextTime());
    // After a failure, the old version has to stay, since it's the only one that will outlast the tab.
    const isStored = write(version.key, text);
    if (old && (isStored || unsaved.peek().has(old.key))) remove(old.key);
    this.open(version);
    this.#isAuthor = true;
    if (isStored) requestPersistence();
    return version;
  }

  /** Updates a detail, such as the playback position, in a version that this page wrote and nobody has continued. */
  amend(text: string): void {
    const old = this.#current;
    if (!old || !this.#isAuthor || read(old.key) !== old.text) return;
    const isUpdated = unsaved.peek().has(old.key) ? write(old.key, text) : writeSetting(old.key, text);
    if (isUpdated) this.#current = { ...old, text };
  }

  /** Keeps a text without making it the newest version. */
  addOlder(text: string): void {
    if (text === "" || this.versions().some((version) => version.text === text)) return;
    const version = newVersion(this.#name, text, 0);
    write(version.key, text);
    ownKeys.add(version.key);
    this.open(version);
  }

  discard(version: Version): void {
    remove(version.key);
    if (version.key === this.#current?.key) this.open();
    for (const [key, text] of unsaved.peek()) write(key, text); // there may be room now
  }
}

/** The prefix of the sessionStorage keys that name the tab's current versions. */
const tabPrefix = "castaway-tab.";

let lastTime = 0;

/** Returns the time, but never the same one twice, so that this page's versions keep their order. */
function nextTime(): number {
  lastTime = Math.max(Date.now(), lastTime + 1);
  return lastTime;
}

function newVersion(name: string, text: string, time: number): Version {
  return { key: `${name}|${time}|${Math.random().toString(36).slice(2, 8)}`, text, time };
}

const read = (key: string) => unsaved.peek().get(key) ?? readSetting(key);

function write(key: string, text: string): boolean {
  const isStored = writeSetting(key, text);
  setUnsaved(key, isStored ? null : text);
  return isStored;
}

function remove(key: string): void {
  ownKeys.delete(key);
  writeSetting(key, null);
  setUnsaved(key, null);
}

function setUnsaved(key: string, text: string | null): void {
  writeSetting(key, text, "sessionStorage");
  const next = new Map(unsaved.peek());
  if (text === null) next.delete(key);
  else next.set(key, text);
  unsaved.value = next;
  changes.value = changes.peek() + 1;
}

/**
 * Moves work that would end with this tab into localStorage. That includes versions that didn't fit earlier, and
 * whatever version 0.1 of the site kept in sessionStorage. Call it before the page reads any work.
 */
export function startStorage(): void {
  // In this order, `castaway.visit` becomes newer than `castaway.previous-visit`.
  const keys = keysOf("sessionStorage").filter((key) => key.startsWith("castaway."));
  for (const key of keys.sort()) {
    const text = readSetting(key, "sessionStorage") ?? "";
    if (key.includes("|")) {
      write(key, text);
      continue;
    }

    // Version 0.1 wrote visits to both areas, so drop the duplicate.
    if (write(newVersion(key, text, nextTime()).key, text) && readSetting(key) === text) remove(key);
    writeSetting(key, null, "sessionStorage");
  }

  addEventListener("storage", () => changes.value++);
  handOnOwnKeys();
}

/**
 * Passes `ownKeys` from each page to the next one in this tab. They're in sessionStorage only between the two pages,
 * because a duplicated tab receives a copy of it.
 */
function handOnOwnKeys(): void {
  const key = `${tabPrefix}own`;
  const receive = () => {
    for (const own of readSetting(key, "sessionStorage")?.split("\n") ?? []) ownKeys.add(own);
    writeSetting(key, null, "sessionStorage");
  };
  receive();
  addEventListener("pageshow", receive);
  addEventListener("pagehide", () => writeSetting(key, [...ownKeys].join("\n") || null, "sessionStorage"));
}

/**
 * Asks the browser not to delete the site's data when it needs space. Firefox shows a prompt, so call this only after
 * the visitor has made something. It asks once per tab.
 */
export function requestPersistence(): void {
  const key = `${tabPrefix}persist`;
  if (readSetting(key, "sessionStorage") !== null || !writeSetting(key, "", "sessionStorage")) return;
  navigator.storage?.persist?.().catch(() => {}); // a refusal changes nothing
}
