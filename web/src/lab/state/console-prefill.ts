import { signal } from "@preact/signals";

/** A command to put into the console, where the user can read and send it; null for none. */
export const consolePrefill = signal<string | null>(null);
