import { signal } from "@preact/signals";
import { store, stored } from "../shared/storage";

const key = "castaway.lessons";

/** The names of the lessons completed in this browser. */
export const done = signal<readonly string[]>(stored(key)?.split(" ") ?? []);

/** Records a lesson as completed. */
export function finish(name: string): void {
  if (done.peek().includes(name)) return;
  done.value = [...done.peek(), name];
  store(key, done.peek().join(" "));
}
