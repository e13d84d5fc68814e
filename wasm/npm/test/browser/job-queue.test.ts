// The example of docs/javascript/browser.md, used through its page. test/tools/browser.test.ts takes it offline.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import type { Browser, Page } from "puppeteer-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { repository } from "../install.ts";
import { crash, isFirefox, launch, ownsStore } from "./browser.ts";
import { Project, type Site } from "./project.ts";
import { stepTimeout } from "./timeout.ts";

const example = path.join(repository, "examples/job-queue");
const project = new Project(new URL(`file://${example}`));
let browser: Browser;
let site: Site;

beforeAll(async () => {
  await project.build();
  [browser, site] = [await launch(), await project.preview()];
});
afterAll(async () => {
  await Promise.all([browser.close(), site.close()]);
  project.remove();
});

test("the example compiles, and the guide quotes it", () => {
  execFileSync(path.join(repository, "wasm/npm/node_modules/.bin/tsc"), { cwd: project.root });
  const squeeze = (code = "") => code.replace(/\s+/g, " ").trim();
  const guide = readFileSync(path.join(repository, "docs/javascript/browser.md"), "utf8");
  const quotes = [...guide.matchAll(/^```ts\n\/\/ (\S+)\n(.*?)^```/gms)];
  expect(quotes.length).toBeGreaterThan(4);
  for (const [, file = "", code] of quotes)
    expect(squeeze(readFileSync(path.join(example, file), "utf8"))).toContain(squeeze(code));
});

const texts = (page: Page, selector: string) =>
  page.$$eval(selector, (elements) => elements.map((element) => element.textContent));

async function started(page: Page): Promise<Page> {
  await expect.poll(() => texts(page, "#role")).not.toEqual([""]);
  return page;
}

async function newTab(): Promise<Page> {
  const page = await browser.newPage();
  await page.goto(`http://127.0.0.1:${site.port}`);
  return started(page);
}

function submit(page: Page, jobs: string[]): Promise<void> {
  return page.$eval(
    "[name=text]",
    (input, jobs) => {
      for (const job of jobs) Object.assign(input as HTMLInputElement, { value: job }).form?.requestSubmit();
    },
    jobs,
  );
}

/** Clicks Download, and saves the file. */
async function download(page: Page): Promise<string> {
  const bytes = await page.evaluate(async () => {
    const blob = await new Promise<Blob>((resolve) => {
      URL.createObjectURL = (blob) => `#${resolve(blob as Blob)}`;
      HTMLAnchorElement.prototype.click = () => {};
      document.querySelector<HTMLElement>("#download")?.click();
    });
    return [...new Uint8Array(await blob.arrayBuffer())];
  });
  const file = path.join(project.root, "jobs.snapshot");
  writeFileSync(file, Uint8Array.from(bytes));
  return file;
}

const rounds = Number(process.env.RUNS ?? 1);

test("three tabs finish each job once", { timeout: (1 + rounds) * 3 * stepTimeout }, async () => {
  const tabs = [await newTab(), await newTab(), await newTab()];
  let jobs: string[] = [];

  /** The numbers count the commits, so a second commit of a job would leave a gap. */
  async function expectFinished(): Promise<void> {
    for (const tab of tabs) {
      const list = async (pattern: RegExp) =>
        (await texts(tab, "#done li")).map((t) => t.match(pattern)?.[0]).sort();
      await expect.poll(() => list(/JOB \d+/)).toEqual(jobs.map((job) => job.toUpperCase()).sort());
      await expect.poll(() => texts(tab, "#todo li")).toEqual([]);
      expect(await list(/(?<=number )\d+/)).toEqual(jobs.map((_, i) => String(i + 1)).sort());
    }
  }

  async function add(tab: Page): Promise<void> {
    const added = [1, 2].map((n) => `job ${jobs.length + n}`);
    jobs.push(...added);
    await submit(tab, added);
  }

  /** Stops a tab until the others have done its work. Only Chromium can freeze one, so Firefox's is kept busy. */
  async function freeze(tab: Page): Promise<void> {
    if (isFirefox) {
      await tab.evaluate("for (const end = Date.now() + 4000; Date.now() < end; );");
      return;
    }
    const session = await tab.createCDPSession();
    await session.send("Page.setWebLifecycleState", { state: "frozen" });
    await expect
      .poll(() => texts(tabs.find((other) => other !== tab) as Page, "#done li"))
      .toHaveLength(jobs.length);
    await session.send("Page.setWebLifecycleState", { state: "active" });
  }

  const disturbances: Record<string, (owner: Page, other: Page) => Promise<unknown>> = {
    reload: (owner) => owner.reload().then(() => started(owner)),
    close: async (owner) => tabs.splice(tabs.indexOf(owner), 1, await owner.close().then(newTab)),
    crash: async (owner) => tabs.splice(tabs.indexOf(owner), 1, await crash(owner).then(newTab)),
    freezeOwner: freeze,
    async freezeWorker(_, other) {
      await expect.poll(async () => (await texts(other, "li")).length).toBe(jobs.length);
      const roles = await Promise.all(tabs.map((tab) => texts(tab, "#role")));
      await freeze(tabs[roles.findIndex(([role]) => role?.includes("worker"))] ?? (tabs[0] as Page));
    },
    async restore(owner, other) {
      const shown = async () => (await texts(other, "li")).map((t) => t.match(/job \d+/i)?.[0].toLowerCase());
      await expect.poll(shown).toEqual(expect.arrayContaining(jobs));
      const [file, saved] = [await download(owner), [...jobs]];
      await add(other);
      await expectFinished();
      await (await other.$("input[type=file]"))?.uploadFile(file);
      await expect.poll(() => texts(other, "[role=status]")).toEqual(["Restored jobs.snapshot."]);
      jobs = saved;
    },
  };

  for (let round = 0; round < rounds; round++) {
    for (const disturb of Object.values(disturbances)) {
      const owns = await Promise.all(tabs.map((tab) => ownsStore(tab, "jobs")));
      const [owner, other] = [tabs[owns.indexOf(true)], tabs[owns.lastIndexOf(false)]] as [Page, Page];
      await add(other);
      await disturb(owner, other);
      await expectFinished();
    }
  }
});
