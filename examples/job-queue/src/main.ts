import { DamagedError, LockLostError, NoStorageError, open, type Store } from "castaway/browser";
import { addJob, runJobs } from "./queue.ts";
import { report, reportFailure } from "./status.ts";
import "./update.ts";

const find = <T extends HTMLElement>(selector: string) => document.querySelector(selector) as T;
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** Keeps trying, because causes such as a full disk, a failed download, or a frozen tab can go away. */
async function openJobs(): Promise<Store> {
  for (;;) {
    try {
      return await open("jobs").catch((error) => {
        if (!(error instanceof NoStorageError)) throw error;
        report("This browser won't let us save anything, so your jobs will be lost when you leave.");
        return open();
      });
    } catch (error) {
      reportFailure("open your jobs", error);
      if (error instanceof DamagedError) throw error;
    }
    await sleep(3000);
    report("");
  }
}

const db = await openJobs();
let isOpen = true;

async function show(list: string): Promise<void> {
  for await (const jobs of db.live({ prefix: `${list}/` })) {
    const items = jobs.map((job) => Object.assign(document.createElement("li"), { textContent: job.value }));
    find(`#${list}`).replaceChildren(...items);
  }
}

/** Asks for the lock again whenever it's lost, as it is in a restore. */
async function campaign(): Promise<void> {
  while (isOpen) {
    find("#role").textContent = "This tab is standing by.";
    try {
      await db.lock("worker", { ttl: 3 }, (lock) => {
        find("#role").textContent = "This tab is the worker.";
        return runJobs(db, lock);
      });
    } catch (error) {
      if (!(error instanceof LockLostError)) console.warn(error);
    }
    await sleep(500); // the cause might persist, as a full disk does
  }
}

find("form").onsubmit = async (event) => {
  event.preventDefault();
  const input = find<HTMLInputElement>("[name=text]");
  const text = input.value;
  input.value = "";
  try {
    await addJob(db, text);
    report(`Added ${text}.`);
  } catch (error) {
    input.value ||= text;
    reportFailure("add the job", error);
  }
};

find("#download").onclick = async () => {
  try {
    const href = URL.createObjectURL(new Blob([await db.exportSnapshot()]));
    Object.assign(document.createElement("a"), { href, download: "jobs.snapshot" }).click();
  } catch (error) {
    reportFailure("download your jobs", error);
  }
};

const picker = find<HTMLInputElement>("[type=file]");
picker.onchange = async () => {
  const [file] = picker.files ?? [];
  picker.value = "";
  if (!file || !confirm(`Replace all jobs with those in ${file.name}?`)) return;
  try {
    await db.importSnapshot(file, { replace: true });
    report(`Restored ${file.name}.`);
  } catch (error) {
    reportFailure(`restore ${file.name}`, error);
  }
};

for (const control of document.querySelectorAll("[disabled]")) control.removeAttribute("disabled");
void campaign();

// The lists only end when the store does: it was closed, it has failed, or the user has cleared the site's data.
await Promise.all([show("todo"), show("done")]).catch((error) => reportFailure("read your jobs", error));
isOpen = false;
