// What a visitor with a slow line or an old browser gets.
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { root, serveLikeMakePlay } from "./browser.mjs";
import { expect, hold, test } from "./fixtures.mjs";
import { makeMove } from "./level.mjs";
import { serveStatic } from "./static.mjs";

/**
 * An alarm, a tenth above the measured size. Don't bend the code to stay below it: if a feature needs more, raise
 * it, and give the reason in the commit.
 */
const maxVisitBytes = 3_200_000;

const site = join(root, "bin", "site");

test.use({ expectedErrors: /Failed to load resource/ });

for (const [path, first, then] of [
  ["./", ".primary-button", "Restart S1"],
  ["lessons/02-lost-write.html", "[data-target=Ann]", "Undo"],
  ["lessons/cas-1-missing-pizza.html", "[data-move=send-Ann]", "Ann: write 3 + 1"],
]) {
  test(`${path} has a figure before any script, and keeps a click`, async ({ page }) => {
    const release = await hold(page, /\.(js|wasm)$/);
    await page.goto(path, { waitUntil: "commit" });
    await expect(page.locator(".f-member, .c-store").first()).toBeVisible();
    await page.locator(first).last().click();
    release();
    await expect(page.getByRole("button", { name: then }).first()).toBeEnabled();
  });
}

/** Serves the hosted site, but only 42.5% of the engine until `release` is called. */
async function serveStalled(servers) {
  const { promise, resolve: release } = Promise.withResolvers();
  const server = await serveStatic(site, "/", async (response, body) => {
    const middle = response.req.url.endsWith(".xz") ? Math.ceil(body.length * 0.425) : body.length;
    response.write(body.subarray(0, middle));
    if (middle < body.length) await promise;
    response.end(body.subarray(middle));
  });
  return { url: servers.add(server).url, release };
}

test.describe("while the engine loads", () => {
  test.use({ manualClock: false });

  test("the front page plays two clicks, and a third shows progress and waits", async ({ page, servers }) => {
    const { url, release } = await serveStalled(servers);
    await page.goto(url);
    await page.locator(".primary-button").click();
    await expect(page.locator(".state[aria-busy=false]")).toContainText("S2 now leads term 2");
    await page.getByRole("button", { name: "Crash S4" }).click();
    await expect(page.locator(".demo .f-member.down")).toHaveCount(2);

    await page.getByRole("button", { name: "Restart S1" }).dblclick();
    await expect(page.locator(".primary-button")).toHaveText(/^Loading … [1-9]\d%$/);
    await expect(page.locator(".state")).toContainText("once the simulator has loaded");
    release();
    await expect(page.locator(".primary-button")).toHaveText("Crash the leader");
    await expect(page.locator(".demo .f-member.down")).toHaveText([/^S4/]);
    await expect(page.locator(".state")).not.toContainText("Skipped");
  });

  test("a click that waits on the front page reaches the lab", async ({ page, p, servers }) => {
    const { url, release } = await serveStalled(servers);
    await page.goto(url);
    for (const name of ["Crash S3", "Crash S4", "Restart S3"])
      await page.getByRole("button", { name }).click();
    await expect(page.locator(".primary-button")).toHaveText(/^Loading/);
    await page.getByRole("link", { name: "Continue in the lab" }).click();
    release();
    await expect(p.story()).toContainText(/Crash S3.*Crash S4.*Restart S3/);
  });

  for (const [menu, item, story] of [
    [null, "Write pizza", "acknowledges pizza"],
    ["More for Bob", "Read", "Bob reads"],
    ["S1", "Crash", "wins term 2"],
    ["S3", "Cut off", "Cut off S3"],
  ]) {
    test(`the lab plays ${item}, and a second action waits`, async ({ page, p, servers }) => {
      const { url, release } = await serveStalled(servers);
      await page.goto(`${url}lab.html`);
      if (menu) await p.button(menu).click();
      await p.button(item, page.locator(menu ? ".menu" : ".lab")).click();
      await expect(p.story()).toContainText(story);

      await page.getByLabel("Command").fill("put second 1");
      await page.keyboard.press("Enter");
      await expect(p.notice().getByRole("progressbar")).toHaveAttribute("value", /^0\.[1-9]/);
      release();
      await expect(p.story()).toContainText(/^1.*2Ann writes second = 1/);
      await expect(p.notice()).toHaveCount(0);
    });
  }

  test("lesson 1 plays any two moves", async ({ page, servers }) => {
    const { url } = await serveStalled(servers);
    await page.goto(`${url}lessons.html#01-two-answers`);
    await makeMove(page, "write Bob sushi S3");
    await expect(page.locator(".story-steps .current")).toContainText("S3 replies OK");
    await makeMove(page, "read Bob S1");
    await expect(page.getByRole("button", { name: "Find a fix" })).toBeVisible();
  });
});

test("the lab works without its recording, and with a damaged engine only after a retry", async ({
  page,
  servers,
}) => {
  let isDamaged = true;
  const server = await serveStatic(site, "/", (response, body) => {
    const { url } = response.req;
    response.end(url.endsWith(".json") || (url.endsWith(".xz") && isDamaged) ? body.subarray(0, 5000) : body);
  });
  await page.goto(`${servers.add(server).url}lab.html`);
  await expect(page.getByRole("alert")).toContainText("couldn’t be loaded");
  isDamaged = false;
  await page.getByRole("button", { name: "Try again" }).click();
  await expect(page.locator(".lab")).toBeVisible();
});

test.describe(() => {
  test.use({ serviceWorkers: "allow", manualClock: false });

  test("a visit downloads one engine, and stays below its limit", async ({ page, p, servers }) => {
    test.skip(Boolean(process.env.UNKNOWN_GO), "tools/slim does not know this release of Go");
    const files = new Map();
    const server = await serveStatic(site, "/", (response, body) => {
      files.set(response.req.url, body);
      response.end(body);
    });
    servers.add(server);

    await p.openFront(server.url);
    await page.evaluate(() => navigator.serviceWorker.ready); // it has downloaded the other pages

    // The lesson's file does not have the result of this move, so the engine must compute it.
    await page.goto(`${server.url}lessons/02-lost-write.html`);
    await makeMove(page, "crash S3");
    await expect(page.locator(".story-steps .current")).toContainText("S3 crashes");

    await p.open(`${server.url}lab.html`);

    expect([...files.keys()].filter((name) => name.includes(".wasm"))).toEqual([
      expect.stringMatching(/xz$/),
    ]);
    const sizes = [...files].map(([name, body]) => [name, gzipSync(body).length]);
    const total = sizes.reduce((sum, [, size]) => sum + size, 0);
    console.log(`the visit downloads ${total} bytes with gzip`);
    expect(total, sizes.join("\n")).toBeLessThan(maxVisitBytes);
  });
});

test("castaway play and make play compress the engine", async ({ page, p, baseURL, servers }) => {
  for (const url of [baseURL, servers.add(await serveLikeMakePlay()).url]) {
    const engine = page.waitForResponse(/\.wasm$/);
    await p.openFront(url);
    expect(await (await engine).headerValue("Content-Encoding"), url).toBe("gzip");
  }
});

test("a download shows progress, and a move survives its failure", async ({ page }) => {
  const release = await hold(page, /\.wasm$/);
  await page.route(/\.wasm$/, (route) => route.abort(), { times: 1 });
  await page.goto("lessons/cas-1-missing-pizza.html");
  await page.getByRole("button", { name: "Ann: read pizzas" }).click();
  await page.getByRole("button", { name: "Try again" }).click();
  await expect(page.getByRole("progressbar", { name: "Loading the engine" })).toBeVisible();
  release();
  await expect(page.getByText("Ann reads 3.")).toBeVisible();
});

test("a script that fails to load offers a retry", async ({ page }) => {
  await page.route(/lessons-.*\.js$/, (route) => route.abort(), { times: 1 });
  await page.goto("lessons.html#rules", { waitUntil: "commit" });
  await page.getByRole("button", { name: "Try again" }).click();
  await expect(page.getByRole("heading", { name: "Write Figure 2" })).toBeVisible();
});

test("a page survives the failure of a file that a host or an extension adds", async ({ page }) => {
  await page.goto("lessons.html#rules");
  await page.evaluate(() => {
    // With this type, the browser makes no request, which would violate the page's policy.
    const file = { rel: "stylesheet", type: "text/plain", href: "https://example.invalid/added.css" };
    const link = Object.assign(document.createElement("link"), file);
    document.head.appendChild(link).dispatchEvent(new Event("error"));
  });
  await expect(page.getByRole("heading", { name: "Write Figure 2" })).toBeVisible();
});

test("an old browser gets a sentence", async ({ page }) => {
  await page.addInitScript("delete Array.prototype.toSorted");
  await page.goto("./", { waitUntil: "commit" });
  await expect(page.locator("body")).toHaveText(
    /^This browser is too old.*at least Safari 16.4.*Chrome 111.$/,
  );
});

test("the address has the last answer, although the browser limits changes", async ({ page }) => {
  await page.goto("lessons.html#rules&only=quorum");
  await page.evaluate("void (history.replaceState = () => { throw new Error('too often') })");
  await page.getByRole("textbox").fill("false");
  await page.evaluate("delete history.replaceState");
  await expect(page).toHaveURL(/quorum=false/);
});

test("saved moves survive an engine that does not start", async ({ page }) => {
  const step = page.getByText("Ann reads 3.");
  await page.goto("lessons/cas-1-missing-pizza.html");
  await page.getByRole("button", { name: "Ann: read pizzas" }).click();
  await expect(step).toBeVisible();

  await page.route(/worker-.*\.js$/, (route) => route.abort(), { times: 1 });
  await page.reload();
  await expect(page.getByText("the engine has stopped")).toBeVisible();
  await page.reload();
  await expect(step).toBeVisible();
});
