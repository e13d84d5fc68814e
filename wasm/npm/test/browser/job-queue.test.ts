// The example of docs/javascript/browser.md, used through its page. test/tools/browser.test.ts takes it offline.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import type { Browser, BrowserContext, Dialog, Page } from "puppeteer-core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import manifest from "../../../../examples/job-queue/package.json" with { type: "json" };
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

/** Returns a browser context without any jobs, which lasts until the end of the test. */
async function newContext(): Promise<BrowserContext> {
  const context = await browser.createBrowserContext();
  onTestFinished(() => context.close());
  return context;
}

async function visit(context: Browser | BrowserContext, { port } = site): Promise<Page> {
  const page = await context.newPage();
  await page.goto(`http://127.0.0.1:${port}`);
  return started(page);
}

const newTab = () => visit(browser);

async function expectStatus(page: Page, status: string): Promise<void> {
  await expect.poll(() => texts(page, "[role=status]")).toEqual([status]);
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

/** Picks a file to restore, answers the page's question, and returns that question. */
async function restore(page: Page, file: string, answer: "accept" | "dismiss"): Promise<string> {
  const asked = new Promise<Dialog>((resolve) => page.once("dialog", resolve));
  const answered = asked.then((dialog) => dialog[answer]());
  await (await page.$("input[type=file]"))?.uploadFile(file);
  await answered;
  return (await asked).message();
}

async function finish(page: Page, job: string, expected: string[]): Promise<void> {
  await submit(page, [job]);
  await expect.poll(() => texts(page, "#done li")).toEqual(expected);
}

test("Restore asks first, and the worker carries on afterwards", async () => {
  const page = await visit(await newContext());
  const empty = await download(page);
  await finish(page, "a", ["A (number 1)"]);

  expect(await restore(page, empty, "dismiss")).toBe("Replace all jobs with those in jobs.snapshot?");
  await finish(page, "b", ["A (number 1)", "B (number 2)"]);

  await restore(page, empty, "accept");
  await expectStatus(page, "Restored jobs.snapshot.");
  await finish(page, "c", ["C (number 1)"]);
});

test("errors are explained in the app's own words", async () => {
  const page = await visit(await newContext());
  const advice = "It's too large, damaged, or not meant for this app.";
  await restore(page, path.join(example, "index.html"), "accept");
  await expectStatus(page, `We couldn't restore index.html. ${advice}`);

  const huge = "x".repeat(2 << 20);
  await page.$eval("input", (input) => input.style.setProperty("display", "none")); // its layout would be slow
  await submit(page, [huge]);
  await expectStatus(page, `We couldn't add the job. ${advice}`);
  expect(await page.$eval("input", (input) => input.value.length)).toBe(huge.length);
});

const unavailable = "If this continues, close this app's other tabs and reload.";

test("a failed open is retried, and finds the saved jobs", async () => {
  const page = await visit(await newContext());
  await finish(page, "a", ["A (number 1)"]);

  await page.evaluateOnNewDocument("window.realFetch = fetch; fetch = () => Promise.reject(new TypeError())");
  await page.reload();
  await expectStatus(page, `We couldn't open your jobs. ${unavailable}`);

  await page.evaluate("void (fetch = realFetch)");
  await finish(await started(page), "b", ["A (number 1)", "B (number 2)"]);
});

test("the page says so when its store has ended", async () => {
  const page = await visit(await newContext());
  // This is how destroy ends a store in other tabs.
  await page.evaluate(() => navigator.locks.request("castaway/jobs/open", { steal: true }, () => {}));
  await expectStatus(page, `We couldn't read your jobs. ${unavailable}`);
});

test("one reload brings an update to all tabs", { timeout: 3 * stepTimeout }, async () => {
  const tools = Object.entries(manifest.devDependencies).map(([name, version]) => `${name}@${version}`);
  const app = new Project(new URL(`file://${example}`), tools);
  onTestFinished(() => app.remove());
  const build = () => execFileSync("npx", ["--no", "vite", "build"], { cwd: app.root, stdio: "pipe" });
  build();
  const server = await app.preview();
  onTestFinished(() => server.close());

  // The first tab installs the service worker, and the second one is loaded from it.
  const context = await newContext();
  const first = await visit(context, server);
  await expect.poll(() => first.evaluate(() => navigator.serviceWorker.controller?.state)).toBe("activated");
  await finish(first, "a", ["A (number 1)"]);
  const second = await visit(context, server);

  const index = path.join(app.root, "index.html");
  writeFileSync(index, readFileSync(index, "utf8").replace("<h1>", "<h1>New "));
  build();
  await second.evaluate(() => void setTimeout(() => location.reload()));
  for (const tab of [first, second]) await expect.poll(() => texts(tab, "h1")).toEqual(["New Job queue"]);
  await finish(await started(first), "b", ["A (number 1)", "B (number 2)"]);
});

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
      await restore(other, file, "accept");
      await expectStatus(other, "Restored jobs.snapshot.");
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
