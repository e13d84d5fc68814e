// A job is the key todo/ID until it's finished, and then the key done/ID.
import { type Lock, OutcomeUnknownError, type Store } from "castaway/browser";

/** Adds a job exactly once. */
export async function addJob(
  db: Store,
  text: string,
  id = `${Date.now()}-${crypto.randomUUID()}`,
): Promise<void> {
  try {
    await db.transact(async (tx) => {
      const known = (await tx.get(`todo/${id}`)) ?? (await tx.get(`done/${id}`));
      if (known === undefined) tx.put(`todo/${id}`, text);
    });
  } catch (error) {
    if (!(error instanceof OutcomeUnknownError)) throw error;
    await addJob(db, text, id); // the ID shows whether the first attempt worked
  }
}

/** Runs the jobs, oldest first, until the lock is lost. */
export async function runJobs(db: Store, { signal, fence }: Lock): Promise<void> {
  for await (const [job] of db.live({ prefix: "todo/" }, { signal })) {
    if (!job) continue;
    const result = await capitalize(job.value);

    await db.transact(
      async (tx) => {
        const number = Number((await tx.get("finished")) ?? 0) + 1;
        tx.put("finished", String(number));
        tx.put(job.key.replace("todo/", "done/"), `${result} (number ${number})`);
        tx.delete(job.key);
      },
      { fence },
    );
  }
}

/** Stands for slow work, such as an upload. */
async function capitalize(text: string): Promise<string> {
  await new Promise((resolve) => setTimeout(resolve, 300));
  return text.toUpperCase();
}
