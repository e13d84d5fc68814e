// Checks what docs/javascript/browser.md and examples/javascript/README.md say about bundlers and React.
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import type { Browser, Page } from "puppeteer-core";
import { preview } from "vite";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { launch, newTab, prepare } from "../browser/browser.ts";
import { Project, type Site } from "../browser/project.ts";
import { repository, testArchive } from "../install.ts";
import { tools } from "./versions.ts";

let browser: Browser;
beforeAll(async () => {
  browser = await launch();
});
afterAll(() => browser.close());

const guide = readFileSync(path.join(repository, "examples/javascript/README.md"), "utf8");

/** Returns the example of the guide whose first line is a comment that begins with `start`. */
function example(start: string): string {
  const examples = [...guide.matchAll(/^```js\n(.*?)^```/gms)].map((match) => `${match[1]}`);
  return examples.find((code) => code.startsWith(`// ${start}`)) ?? expect.fail(`no example for ${start}`);
}

function newProject(packages: string[]): Project {
  const project = new Project(new URL("app", import.meta.url), packages);
  onTestFinished(() => project.remove());
  return project;
}

/** Opens the site's page in a browser context of its own, which has no stores yet. */
async function visit(starting: Promise<Site>): Promise<Page> {
  const [site, context] = [await starting, await browser.createBrowserContext()];
  onTestFinished(async () => {
    await context.close();
    await site.close();
  });
  return newTab(context, `http://127.0.0.1:${site.port}`);
}

/** Runs a bundler that writes dist/main.js or a page of its own, and opens the result. */
function bundle(project: Project, command: string): Promise<Page> {
  execFileSync("npx", ["--no", "--", ...command.split(" ")], { cwd: project.root, stdio: "pipe" });
  cpSync(path.join(project.root, "index.html"), path.join(project.root, "dist/index.html"), { force: false });
  return visit(project.preview());
}

/** Only the worker can write to OPFS, so a value that survives a reload shows that both work. */
async function expectDurableStore(page: Page): Promise<void> {
  await page.evaluate(async () => (await castaway.open("data")).put("seat/1", "ann"));
  await page.reload();
  await prepare(page);
  const seat = await page.evaluate(async () => (await castaway.open("data")).get("seat/1"));
  expect(seat?.value).toBe("ann");
}

async function expectAdvice(page: Page, advice: string): Promise<void> {
  for (const name of ["data", undefined]) {
    const error = await page.evaluate((name) => errorOf(castaway.open(name ?? undefined)), name);
    expect(error).toMatch(/^UnavailableError: /);
    expect(error).toContain(advice);
  }
}

test.for(["production", "development"])("webpack needs no configuration: %s", async (mode) => {
  await expectDurableStore(await bundle(newProject(tools.webpack), `webpack ./main.js --mode ${mode}`));
});

test("a bundle with both import and require has one copy of the package", async () => {
  const project = newProject(tools.webpack);
  const script = `window.castaway = require("castaway");
    window.isSame = import("castaway/browser").then(({ open }) => open === castaway.open);`;
  writeFileSync(path.join(project.root, "both.cjs"), script);
  const page = await bundle(project, "webpack ./both.cjs --mode production");
  expect(await page.evaluate("isSame")).toBe(true);
  await expectDurableStore(page);
});

test.for(["iife", "esm"])("esbuild names the options that it needs: %s", async (format) => {
  const page = await bundle(
    newProject(tools.esbuild),
    `esbuild main.js --bundle --outdir=dist --format=${format}`,
  );
  await expectAdvice(page, "with esbuild, pass the wasm and worker options");
});

test("esbuild works as in the guide", async () => {
  const [project, code] = [newProject(tools.esbuild), example("esbuild")];
  // The guide's next example awaits at the top level.
  const main = `${code}await (await openData()).close(); window.castaway = { open: openData };`;
  writeFileSync(path.join(project.root, "main.js"), main);
  await expectDurableStore(await bundle(project, code.slice("// ".length, code.indexOf("\n"))));
});

test("Vite 7 builds without configuration, and its development server names the setting", async () => {
  const project = newProject(tools.vite7);
  const vite = await import(path.join(project.root, "node_modules/vite/dist/node/index.js"));
  expect(vite.version).toMatch(/^7\./);
  await expectDurableStore(await bundle(project, "vite build"));

  const develop = (config: object) => visit(project.develop(config, vite.createServer));
  await expectAdvice(await develop({}), 'optimizeDeps: { exclude: ["castaway"] }');
  await expectDurableStore(await develop({ optimizeDeps: { exclude: ["castaway"] } }));
});

test("under React's StrictMode, the guide's hook fails no write", async () => {
  const project = newProject(tools.react);
  writeFileSync(path.join(project.root, "use-store.js"), example("use-store.js"));
  writeFileSync(
    path.join(project.root, "main.js"),
    'import { remount } from "./react.js"; window.castaway = { remount };',
  );
  const page = await visit(project.develop());
  const errors: unknown[] = [];
  page.on("pageerror", (error) => errors.push(error));

  for (let round = 1; round <= 20; round++) {
    expect(await page.evaluate(`castaway.remount(${round})`)).toEqual({
      mounts: 2 * round,
      writes: 10 * round,
    });
  }
  expect(errors).toEqual([]);
});

test("the job queue builds as the guide says, and starts offline", async () => {
  const root = mkdtempSync(path.join(tmpdir(), "castaway-jobs-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  cpSync(path.join(repository, "examples/job-queue"), root, { recursive: true });
  for (const args of [
    ["install", testArchive],
    ["run", "build"],
  ])
    execFileSync("npm", args, { cwd: root });
  const server = await preview({ root, configFile: false, preview: { port: 0, host: "127.0.0.1" } });

  const page = await browser.newPage();
  await page.goto(server.resolvedUrls?.local[0] ?? "");
  await page.evaluate(() => navigator.serviceWorker.ready.then(() => {}));
  await server.close();
  await page.reload();
  await page.waitForSelector("#role::-p-text(worker)");
  await page.type("[name=text]", "sail\n");
  await page.waitForSelector("#done ::-p-text(SAIL)");
  await page.close();
});
