import { signal } from "@preact/signals";

/** The text of the dismissible message shown to the user, or "" if there is none. */
export const notice = signal("");

/** Shows `text` as a dismissible message, replacing any previous message. "" hides the message. */
export function showNotice(text: string): void {
  notice.value = text;
}
