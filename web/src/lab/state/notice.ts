import { signal } from "@preact/signals";

/** A message to the user, until it is dismissed; "" for none. */
export const notice = signal("");

export function showNotice(text: string): void {
  notice.value = text;
}
