/** How a command has ended. "failure" is a transaction whose compare was false. */
export type Outcome = "success" | "failure" | "error";

/** A command that a recipe types, and the sentence that introduces it. */
export interface Step {
  command: string;
  hint?: string;
  /** The outcome that the rest of the recipe relies on. The default is "success". */
  expected?: Outcome | "any";
}

/** A few commands that show one idea. They work whatever the store contains. */
export interface Recipe {
  title: string;
  /** Returns the steps. revisions holds the revision that each finished step created, or 0. */
  steps(revisions: readonly number[]): Step[];
  /** What to do or to look at after the last step. */
  ending?: string;
}

const swap = (revision: number, value: number) =>
  `etcdctl txn --interactive\nmod("stock") = "${revision}"\n\nput stock ${value}\n\nget stock\n`;

export const recipes: readonly Recipe[] = [
  {
    title: "Compare-and-swap",
    steps: ([first = 0, second = 0]) => [
      {
        command: "etcdctl put stock 20",
        hint: "Write a key. The write’s revision is the key’s mod revision.",
      },
      { command: swap(first, 19), hint: `Sell one, but only if the mod revision is still ${first}.` },
      {
        command: swap(first, 19),
        hint: `A second client also read 20 at revision ${first}, and sells one.`,
        expected: "failure",
      },
      { command: swap(second, 18), hint: `It retries with what it knows now: 19, at revision ${second}.` },
    ],
    ending: "Without the compare, both clients would have written 19, and one sale would be lost.",
  },
  {
    title: "Expiring key",
    steps: () => [
      { command: "etcdctl watch leader", hint: "Watch the key, to see it come and go." },
      {
        command: "id=$(etcdctl lease grant 30 | cut -d' ' -f2)",
        hint: "Get a lease for 30 seconds, and keep its ID in a variable.",
      },
      { command: "etcdctl put leader A --lease=$id", hint: "Attach a key to the lease before it expires." },
      { command: "etcdctl lease timetolive $id --keys", hint: "Ask how much time is left." },
    ],
    ending: "When the lease expires, the node deletes its key, and the watch reports DELETE.",
  },
  {
    title: "Lock",
    steps: () => [
      { command: "etcdctl lock printer", hint: "Take a lock. The command holds it until you stop it." },
      { command: "etcdctl lock printer", hint: "A second client asks for the same lock, and has to wait." },
      {
        command: "etcdctl get printer/ --prefix --keys-only --sort-by=CREATE",
        hint: "Each client has a key on a lease of its own. The oldest key holds the lock.",
      },
    ],
    ending: "Stop the holder in the second terminal, and the next client gets the lock.",
  },
  {
    title: "Read the past",
    steps: ([red = 0, blue = 0]) => [
      { command: "etcdctl put color red", hint: "Write a key." },
      { command: "etcdctl put color blue", hint: "Overwrite it. The store keeps the old value too." },
      { command: `etcdctl get color --rev=${red}`, hint: `Read the key as it was at revision ${red}.` },
      {
        command: `etcdctl compaction ${blue}`,
        hint: `Discard the history of all keys before revision ${blue}. This can’t be undone.`,
      },
      { command: `etcdctl get color --rev=${red}`, hint: "Try the same read again.", expected: "error" },
    ],
    ending: "A compaction frees old values. It never removes a key’s newest one.",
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
