import { LockLostError, NoStorageError, open } from "castaway/browser";
import { addJob, runJobs } from "./queue.ts";

const find = <T extends HTMLElement>(selector: string) => document.querySelector(selector) as T;

function report(message: unknown): void {
  find("[role=status]").textContent = String(message);
}

addEventListener("error", (event) => report(event.error));
addEventListener("unhandledrejection", (event) => report(event.reason));

const db = await open("jobs").catch((error) => {
  if (!(error instanceof NoStorageError)) throw error;
  report("This browser won't let us save anything, so your jobs will be lost when you leave.");
  return open();
});

async function show(list: string): Promise<void> {
  for await (const jobs of db.live({ prefix: `${list}/` })) {
    const items = jobs.map((job) => Object.assign(document.createElement("li"), { textContent: job.value }));
    find(`#${list}`).replaceChildren(...items);
  }
}

async function campaign(): Promise<never> {
  for (;;) {
    find("#role").textContent = "This tab is standing by.";
    try {
      await db.lock("worker", { ttl: 3 }, (lock) => {
        find("#role").textContent = "This tab is the worker.";
        return runJobs(db, lock);
      });
    } catch (error) {
      if (!(error instanceof LockLostError)) console.warn(error);
    }
    await new Promise((resolve) => setTimeout(resolve, 500)); // the cause might persist, as a full disk does
  }
}

find("form").onsubmit = async (event) => {
  event.preventDefault();
  const input = find<HTMLInputElement>("[name=text]");
  const text = input.value;
  input.value = "";
  await addJob(db, text);
  report(`Added ${text}.`);
};

find("#download").onclick = async () => {
  const href = URL.createObjectURL(new Blob([await db.exportSnapshot()]));
  Object.assign(document.createElement("a"), { href, download: "jobs.snapshot" }).click();
};

const picker = find<HTMLInputElement>("[type=file]");
picker.onchange = async () => {
  const [file] = picker.files ?? [];
  picker.value = "";
  if (!file) return;
  await db.importSnapshot(file, { replace: true });
  report(`Restored ${file.name}.`);
};

for (const control of document.querySelectorAll("[disabled]")) control.removeAttribute("disabled");
await Promise.all([show("todo"), show("done"), campaign()]);
