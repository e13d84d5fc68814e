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
export const changes = signal(0);

/** Counts the saves by this page. */
export const saves = signal(0);

/** The keys of the versions that this tab may replace, because it wrote them. */
const ownKeys = new Set<string>();

/** The key of the version that this page is on, or "" for none, by the name of its shelf. */
const openKeys = new Map<string, string>();

/**
 * Holds the versions of one piece of work, such as the answer to an exercise. Every page follows one rule:
 *
 * A page opens the version that its tab was on, or else the newest one. Saving adds a version, which replaces the one
 * on the screen only if this tab wrote that.
 *
 * Tabs can't overwrite each other, because each version has a new key, `NAME|TIME|RANDOM`. An empty version records
 * that the visitor has cleared the work, so that a later visit doesn't open an older one.
 */
export class Shelf {
  readonly #name: string;

  constructor(name: string) {
    this.#name = name;
  }

  /** The version that a page opens. */
  get current(): Version | undefined {
    const key = openKeys.get(this.#name) ?? readSetting(tabPrefix + this.#name, "sessionStorage");
    const all = key === "" ? [] : this.#all();
    return all.find((version) => version.key === key) ?? all[0];
  }

  get text(): string {
    return this.current?.text ?? "";
  }

  /** Returns the versions to offer, newest first: one for each text that isn't empty. */
  versions(): Version[] {
    const seen = new Set([""]);
    return this.#all().filter(({ text }) => !seen.has(text) && seen.add(text));
  }

  /** Like `versions`, but also subscribes the calling component to changes. */
  watch(): Version[] {
    void changes.value;
    return this.versions();
  }

  /** Puts this tab on a version, or on none, without saving anything. */
  open(version?: Version): void {
    openKeys.set(this.#name, version?.key ?? "");
    writeSetting(tabPrefix + this.#name, version?.key ?? "", "sessionStorage");
  }

  /** Makes `text` the newest version. If it's an edit, `shown` is the text that was on the screen. */
  save(text: string, shown?: string): void {
    const { current } = this;
    const edited = current?.text === shown ? current : undefined;
    const replaced = edited && isOwn(edited) ? edited : undefined;
    const all = this.#all();
    if (text === shown && edited && edited.key === all[0]?.key) return;

    const version = { key: newKey(this.#name), text, time: lastTime };
    const isNeeded = text !== "" || Boolean(all.find(({ key }) => key !== replaced?.key)?.text);
    // After a failure, the old version has to stay, since it's the only one that will outlast the tab.
    const isKept = !isNeeded || write(version.key, text);
    if (replaced && (isKept || unsaved.peek().has(replaced.key))) remove(replaced.key);
    if (isNeeded) ownKeys.add(version.key);
    this.open(isNeeded ? version : undefined);
    saves.value = saves.peek() + 1;
  }

  /** Removes the versions with a text, whichever tab wrote them. */
  discard(text: string): void {
    if (text === this.text) this.open();
    for (const version of this.#all()) if (version.text === text) remove(version.key);
    for (const [key, text] of unsaved.peek()) write(key, text); // there may be room now
  }

  #all(): Version[] {
    return [...new Set([...keysOf("localStorage"), ...unsaved.peek().keys()])]
      .filter((key) => key.startsWith(`${this.#name}|`))
      .map((key) => ({ key, text: read(key) ?? "", time: Number(key.split("|")[1]) || 0 }))
      .sort((a, b) => b.time - a.time || (a.key < b.key ? -1 : 1));
  }
}

/** Reports whether this tab wrote a version. */
export const isOwn = ({ key }: Version) => ownKeys.has(key);

/** The prefix of the sessionStorage keys that name the tab's current versions. */
const tabPrefix = "castaway-tab.";

let lastTime = 0;

/** Returns the key for a new version. No time is used twice, so that this page's versions keep their order. */
function newKey(name: string): string {
  lastTime = Math.max(Date.now(), lastTime + 1);
  return `${name}|${lastTime}|${Math.random().toString(36).slice(2, 8)}`;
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

/** Prepares the storage. Call it before the page reads any work. */
export function startStorage(): void {
  // These didn't fit into localStorage earlier.
  for (const key of keysOf("sessionStorage").filter(
    (key) => key.startsWith("castaway.") && key.includes("|"),
  ))
    write(key, readSetting(key, "sessionStorage") ?? "");
  migrate();

  addEventListener("storage", () => changes.value++);
  addEventListener("pageshow", () => changes.value++); // a page that Back has restored has missed those events
  handOnOwnKeys();
}

/**
 * Turns the work of earlier releases into versions. The first release kept one text for each piece of work, under its
 * bare name and in either area. It kept the lab's run before the last under a second name, and "null" if there was none.
 */
function migrate(): void {
  const isOld = (key: string) => /^castaway\.(previous-visit|visit$|(lesson|rule)\.[^|]*$)/.test(key);
  for (const area of ["localStorage", "sessionStorage"] as const) {
    // In this order, `castaway.visit` becomes newer than `castaway.previous-visit`.
    for (const key of keysOf(area).filter(isOld).sort()) {
      const text = readSetting(key, area);
      writeSetting(key, null, area); // a full storage needs the room
      if (text === null || text === "null") continue;

      const renamed = key.replace("castaway.previous-visit", "castaway.visit");
      // What the tab has kept is the newest. The rest has no time, and must get the same key in every tab.
      const undated = `${renamed}|0|${renamed === key ? "-" : "-previous"}`;
      const dated = area === "sessionStorage" ? newKey(renamed) : undated;
      if (!write(key.includes("|") ? renamed : dated, text)) writeSetting(key, text, area);
    }
  }
}

/**
 * Passes `ownKeys` from each page to the next one in this tab. They're in sessionStorage only between the two pages,
 * because a duplicated tab receives a copy of it.
 */
function handOnOwnKeys(): void {
  const key = `${tabPrefix}own`;
  let stopSending = () => {};
  const send = () => void writeSetting(key, [...ownKeys].join("\n") || null, "sessionStorage");
  const receive = () => {
    stopSending();
    for (const own of readSetting(key, "sessionStorage")?.split("\n") ?? []) ownKeys.add(own);
    writeSetting(key, null, "sessionStorage");
  };
  receive();
  addEventListener("pageshow", receive);
  addEventListener("pagehide", () => {
    stopSending = saves.subscribe(send); // the page may still save as it leaves
  });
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
