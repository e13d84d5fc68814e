// What a returning visitor gets when the connection is gone, slow, or failing.
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./browser.mjs";
import { test as base, expect } from "./fixtures.mjs";
import { serveStatic } from "./static.mjs";

const site = join(root, "bin", "site");

const copySite = (folder) =>
  cpSync(site, folder, { recursive: true, filter: (path) => !path.endsWith("castaway.html") });

const test = base.extend({
  /** A copy of the site under a sub-path. Replace `send` to make its server misbehave. */
  host: async ({ servers }, use, testInfo) => {
    const host = { folder: testInfo.outputPath("site"), send: (response, body) => response.end(body) };
    copySite(host.folder);
    const server = await serveStatic(host.folder, "/some/where/", (...args) => host.send(...args));
    await use(Object.assign(host, servers.add(server)));
    rmSync(host.folder, { recursive: true });
  },
});

test.use({ serviceWorkers: "allow", manualClock: false, expectedErrors: /Failed to (load resource|fetch)/ });

/** Waits until the service worker is active and has cached a file whose URL matches each pattern. */
async function expectCached(page, ...patterns) {
  const cachedUrls = async () => {
    await navigator.serviceWorker.ready;
    const all = await Promise.all(
      (await caches.keys()).map(async (name) => (await caches.open(name)).keys()),
    );
    return all.flat().map(({ url }) => url);
  };
  const wanted = expect.arrayContaining(patterns.map((pattern) => expect.stringMatching(pattern)));
  await expect.poll(() => page.evaluate(cachedUrls)).toEqual(wanted);
}

/** Turns the site in a folder into its next version, in which the hash of every asset begins with NEW. */
function publishUpdate(folder) {
  const rehash = (text) => text.replace(/-[\w-]{3}([\w-]{5}\.(js|css|wasm))\b/g, "-NEW$1");
  for (const name of readdirSync(folder, { recursive: true })) {
    const path = join(folder, name);
    if (/\.(html|js)$/.test(name)) {
      const text = rehash(readFileSync(path, "utf8"));
      writeFileSync(path, name === "sw.js" ? text.replace(/version:(["`])\w+["`]/, 'version:"next"') : text);
    }
    renameSync(path, join(folder, rehash(name)));
  }
}

/** Reloads until the page comes from the update. A busy machine can be so slow that the cached page appears instead. */
async function openUpdated(page, url) {
  await expect(async () => {
    await page.goto(url);
    expect(await page.locator("script[src]").getAttribute("src")).toContain("-NEW");
  }).toPass();
}

const expectState = (worker, state) =>
  expect.poll(() => worker.evaluate(() => globalThis.serviceWorker.state)).toBe(state);

/**
 * Closes the site's only tab, and waits until the newest service worker has taken over. A tab that opened any sooner
 * could keep the previous worker in charge. It could also hang, because Chromium stops a worker that has a debugger
 * attached even if a navigation is about to use it.
 */
async function closeAndActivate(page) {
  const worker = page.context().serviceWorkers().at(-1);
  await page.close();
  await expectState(worker, "activated");
}

/** Returns the names of the caches that hold a version of the site. */
async function versionCaches(page) {
  const names = await page.evaluate(() => caches.keys());
  return names.filter((name) => name.startsWith("castaway "));
}

const bugFigure = (page) => page.locator(".shown .f-scene .f-member").first();

test("the lab works offline, and so do the pages of bugs, lessons, and questions", async ({
  page,
  p,
  host,
}) => {
  await p.open(`${host.url}lab.html`);
  await expectCached(page, /castaway-.{8}\.wasm/);
  host.stop();

  await page.goto(`${host.url}questions/split-brain.html`);
  await expect(page.locator(".shown .f-member.leader")).toHaveCount(2);
  await page.getByRole("link", { name: "Open in the lab" }).click();
  await expect(page.locator(".stage .f-member.leader")).toHaveCount(2);
  await page.goto(`${host.url}questions/odd.html?embed=cluster`);
  await expect(page).toHaveURL(/lab\.html\?embed=cluster#q=odd$/);
  await page.goto(`${host.url}questions/odd.html#q=watch`);
  await expect(page.locator(".lab h1")).toHaveText("Can a watch miss a change?");
  await page.goto(`${host.url}questions/odd.html#anything`);
  await expect(page.locator(".article h1")).toHaveText("Why an odd number of members?");
  await page.goto(`${host.url}bugs/vote-not-persisted.html`);
  await expect(bugFigure(page)).toBeVisible();
  await page.goto(`${host.url}lessons/02-lost-write.html#&homework=7`);
  await expect(page.locator(".site-header")).toContainText("Homework: lesson 2");
});

test("only visited guides are cached, and they outlive an update", async ({ page, context, host }) => {
  const requested = [];
  host.send = (response, body) => {
    requested.push(response.req.url);
    response.end(body);
  };
  const guide = `${host.url}docs/learn/logs.html`;
  await page.goto(guide);
  await page.keyboard.press("/");
  await expectCached(page, /learn\/logs\.html/, /search\.json/);
  expect(requested.filter((url) => url.includes("docs/") && !/logs|assets|search/.test(url))).toEqual([]);

  publishUpdate(host.folder);
  await openUpdated(page, `${host.url}bugs/vote-not-persisted.html`);
  await expectCached(page, /lab-NEW.*\.js/);
  await closeAndActivate(page);
  host.stop();

  const tab = await context.newPage();
  await tab.goto(`${guide}?from=mail#top`);
  await expect(tab.locator(".docs")).toHaveCSS("display", "grid");
  await tab.locator("article img").first().scrollIntoViewIfNeeded();
  await expect(tab.locator("article img").first()).not.toHaveJSProperty("naturalWidth", 0);
  await tab.keyboard.press("/");
  await tab.getByRole("combobox").fill("lease");
  await expect(tab.getByRole("option").first()).toBeVisible();
});

const failures = {
  "never responds": () => {},
  "stalls in the middle of a page": (response, body) => response.write(body.subarray(0, 1000)),
  "returns 502": (response) => response.writeHead(502).end("Bad Gateway"),
};
for (const [failure, send] of Object.entries(failures)) {
  test(`cached pages load when the server ${failure}`, async ({ page, host }) => {
    await page.goto(`${host.url}docs/`);
    await expectCached(page, /docs\/$/);
    host.send = send;

    await page.goto(`${host.url}docs/index.html`);
    await expect(page.locator("article h1")).toBeVisible();
    await page.goto(`${host.url}bugs/vote-not-persisted.html`);
    await expect(bugFigure(page)).toBeVisible();
  });
}

test("the Terminal works offline if it was first used just after an update", async ({
  page,
  context,
  host,
}) => {
  const keys = (tab) => tab.getByRole("img", { name: /^Keys by revision/ });
  await page.goto(`${host.url}docs/`);
  await expectCached(page, /docs\/$/);

  publishUpdate(host.folder);
  await openUpdated(page, `${host.url}terminal.html`);
  await expect(page.locator(".intro")).toContainText(/One .*node,/);
  await page.getByRole("textbox", { name: "Command" }).fill("put a 1");
  await page.keyboard.press("Enter");
  await expect(keys(page)).toHaveAccessibleName(/a: 1/);
  const used = ["node.wasm", "terminal.wasm", "node-worker.js", "terminal.js", "lab.js"];
  await expectCached(page, ...used.map((name) => name.replace(".", "-NEW.*")));
  host.stop();

  // The previous version's worker serves this tab until it closes.
  await page.getByRole("button", { name: "Restart", exact: true }).click();
  await expect(page.getByText("The node has restarted")).toBeVisible();
  await page.reload();
  await expect(keys(page)).toHaveAccessibleName(/a: 1/);

  await closeAndActivate(page);
  const tab = await context.newPage();
  await tab.goto(`${host.url}terminal.html`);
  expect(await versionCaches(tab)).toEqual([`castaway ${host.url} next`]);
  await expect(keys(tab)).toHaveAccessibleName(/a: 1/);
});

for (const moment of ["during", "after"]) {
  test(`a rollback applies offline if the last tab closes ${moment} its download`, async ({
    page,
    context,
    host,
  }) => {
    await page.goto(`${host.url}docs/`);
    await expectCached(page, /docs\/$/);
    const original = await versionCaches(page);

    // The open tab keeps the update waiting, so both versions are cached.
    publishUpdate(host.folder);
    await openUpdated(page, `${host.url}learn.html`);
    await expectCached(page, /lab-NEW.*\.js/);
    const withdrawn = context.serviceWorkers().at(-1);
    await expectState(withdrawn, "installed");

    const held = [];
    host.send = (response, body) =>
      response.req.url.endsWith("/lab.html") ? held.push(() => response.end(body)) : response.end(body);
    copySite(host.folder);
    await page.evaluate(async () => void (await navigator.serviceWorker.ready).update());
    await expect.poll(() => held.length).toBe(1);
    const restored = context.serviceWorkers().at(-1);

    if (moment === "during") {
      await page.close();
      await expectState(withdrawn, "activated");
      held[0]();
    } else {
      held[0]();
      await expectState(restored, "installed");
      await page.close();
    }
    await expectState(restored, "activated");
    host.stop();

    const tab = await context.newPage();
    await tab.goto(`${host.url}learn.html`);
    expect(await tab.locator("script[src]").getAttribute("src")).not.toContain("-NEW");
    expect(await versionCaches(tab)).toEqual(original);
  });
}

test("a guide that hasn't been visited says that it needs a connection", async ({ page, p, host }) => {
  await p.open(`${host.url}lab.html`);
  await expectCached(page, /castaway-.*wasm$/);
  await p.open(`${host.url}lab.html`);
  host.stop();
  await page.getByRole("link", { name: "Docs" }).click();
  await expect(page.getByRole("heading")).toHaveText("You’re offline");
  await page.getByRole("link", { name: "the lab" }).click();
  await expect(page.locator(".lab")).toBeVisible();
});
