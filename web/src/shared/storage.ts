/** Reads a value from localStorage; null if it is missing. */
export function readSetting(name: string): string | null {
  try {
    return localStorage.getItem(name);
  } catch {
    return null; // the browser may block access to localStorage
  }
}

/** Writes a value to localStorage; null deletes it. */
export function writeSetting(name: string, value: string | null): void {
  try {
    if (value === null) localStorage.removeItem(name);
    else localStorage.setItem(name, value);
  } catch {
    // Storage is unavailable, so the setting lasts only for this visit.
  }
}
