import type { Store } from "../../../wasm/npm/src/store.ts";

/** How a command has ended. "failure" is a transaction whose compare was false. */
export type Outcome = "success" | "failure" | "error";

/** A command that a recipe types, and the sentence that introduces it. */
export interface Step {
  command: string;
  hint?: string;
  /** The outcome that the rest of the recipe relies on. The default is "success". */
  expected?: Outcome | "any";
}

/** A few commands that show one idea. They work whatever the store contains, and leave its keys and history alone. */
export interface Recipe {
  title: string;
  /** Returns the steps, whose keys begin with `prefix`. `revisions` holds what each finished step created, or 0. */
  steps(revisions: readonly number[], prefix: string): Step[];
  /** What to do or to look at after the last step. */
  ending?: string;
}

const swap = (key: string, revision: number, value: number) =>
  `etcdctl txn --interactive\nmod("${key}") = "${revision}"\n\nput ${key} ${value}\n\nget ${key}\n`;

/** Returns the first of demo/, demo2/, and so on that has no keys. */
export async function unusedPrefix(store: Store): Promise<string> {
  for (let n = 1; ; n++) {
    const prefix = n === 1 ? "demo/" : `demo${n}/`;
    const { count } = await store.bytes.list({ prefix }, { limit: 1, keysOnly: true });
    if (count === 0) return prefix;
  }
}

export const recipes: readonly Recipe[] = [
  {
    title: "Compare-and-swap",
    steps: ([first = 0, second = 0], prefix) => [
      {
        command: `etcdctl put ${prefix}stock 20`,
        hint: "Write a key. The revision of this write becomes its mod revision.",
      },
      {
        command: swap(`${prefix}stock`, first, 19),
        hint: `Sell one, but only if the mod revision is still ${first}.`,
      },
      {
        command: swap(`${prefix}stock`, first, 19),
        hint: `A second client, which also read 20 at revision ${first}, tries to sell one.`,
        expected: "failure",
      },
      {
        command: swap(`${prefix}stock`, second, 18),
        hint: `It retries with what it just read: 19, at revision ${second}.`,
      },
    ],
    ending: "Without the compare, both clients would have written 19, losing one sale.",
  },
  {
    title: "Expiring key",
    steps: (_, prefix) => [
      { command: `etcdctl watch ${prefix}leader`, hint: "Watch the key to see it come and go." },
      {
        command: "id=$(etcdctl lease grant 30 | cut -d' ' -f2)",
        hint: "Create a 30-second lease and save its ID in a variable.",
      },
      {
        command: `etcdctl put ${prefix}leader A --lease=$id`,
        hint: "Attach a key to the lease before it expires.",
      },
      { command: "etcdctl lease timetolive $id --keys", hint: "Ask how much time is left." },
    ],
    ending: "When the lease expires, the node deletes the key and the watch reports DELETE.",
  },
  {
    title: "Lock",
    steps: (_, prefix) => [
      {
        command: `etcdctl lock ${prefix}printer`,
        hint: "Take a lock. The command holds it until you stop it.",
      },
      {
        command: `etcdctl lock ${prefix}printer`,
        hint: "A second client asks for the same lock and has to wait.",
      },
      {
        command: `etcdctl get ${prefix}printer/ --prefix --keys-only --sort-by=CREATE`,
        hint: "Each client creates a key with its own lease. The oldest key holds the lock.",
      },
    ],
    ending: "Stop the holder in the second terminal, and the next client gets the lock.",
  },
  {
    title: "Read the past",
    steps: ([red = 0, blue = 0], prefix) => [
      { command: `etcdctl put ${prefix}color red`, hint: "Write a key." },
      {
        command: `etcdctl put ${prefix}color blue`,
        hint: "Overwrite it. The store keeps the old value too.",
      },
      {
        command: `etcdctl get ${prefix}color --rev=${red}`,
        hint: `Read the key as it was at revision ${red}.`,
      },
      { command: `etcdctl del ${prefix}color`, hint: "Delete the key." },
      {
        command: `etcdctl get ${prefix}color --rev=${blue}`,
        hint: "You can still read a deleted key at an older revision.",
      },
    ],
    ending: "Old values stay until you run etcdctl compaction, which discards the history of every key.",
  },
];

/** Returns the recipe in a link's fragment, such as "run=put+a+1&run=get+a", if there is one. */
export function linkedRecipe(fragment: string): Recipe | undefined {
  const commands = new URLSearchParams(fragment).getAll("run").filter((command) => command.trim() !== "");
  if (commands.length === 0) return undefined;
  // A link does not say which of its commands are meant to fail.
  const steps = commands.map((command): Step => ({ command, expected: "any" }));
  return { title: "Commands from the link", steps: () => steps };
}
