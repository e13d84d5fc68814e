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
const maxVisitBytes = 4_000_000;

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

test("while the engine loads, the button shows progress, and three clicks crash one leader", async ({
  page,
  site,
  servers,
}) => {
  let release;
  const released = new Promise((resolve) => {
    release = resolve;
  });
  const server = await serveStatic(join(root, "web", "dist"), "/", async (response, body) => {
    const middle = response.req.url.endsWith(".wasm") ? Math.ceil(body.length * 0.425) : body.length;
    response.write(body.subarray(0, middle));
    if (middle < body.length) await released;
    response.end(body.subarray(middle));
  });
  servers.add(server);

  await page.goto(`${server.url}lab.html`);
  await expect(page.getByRole("progressbar")).toHaveAttribute("value", /^0.42/);
  await page.goto(server.url);
  await expect(page.locator(".primary-button progress")).toBeVisible();
  await page.locator(".primary-button").click({ clickCount: 3 });
  await expect(page.locator(".primary-button")).toHaveText("Loading … 42%");
  await expect(page.locator(".state")).toContainText("S1 will crash as soon as");

  release();
  await expect(page.locator(".primary-button")).toHaveText("Crash the leader");
  await site.runUntilShown(".state[aria-busy=false]", "now leads term 2");
  await expect(page.locator(".demo .f-member.down")).toHaveCount(1);
});

test.describe(() => {
  test.use({ serviceWorkers: "allow", manualClock: false });

  test("a visit downloads one engine, and stays below its limit", async ({ page, site, p, servers }) => {
    test.skip(Boolean(process.env.UNKNOWN_GO), "tools/slim does not know this release of Go");
    const files = new Map();
    const server = await serveStatic(join(root, "web", "dist"), "/", (response, body) => {
      files.set(response.req.url, body);
      response.end(body);
    });
    servers.add(server);

    await site.openFront(server.url);
    await page.evaluate(() => navigator.serviceWorker.ready); // it has downloaded the other pages

    // The lesson's file does not have the result of this move, so the engine must compute it.
    await page.goto(`${server.url}lessons/02-lost-write.html`);
    await makeMove(page, "crash S3");
    await expect(page.locator(".story-steps .current")).toContainText("S3 crashes");

    await p.open(`${server.url}lab.html`);

    expect([...files.keys()].filter((name) => name.endsWith(".wasm"))).toHaveLength(1);
    const sizes = [...files].map(([name, body]) => [name, gzipSync(body).length]);
    const total = sizes.reduce((sum, [, size]) => sum + size, 0);
    console.log(`the visit downloads ${total} bytes with gzip`);
    expect(total, sizes.join("\n")).toBeLessThan(maxVisitBytes);
  });
});

test("castaway play and make play compress the engine", async ({ page, site, baseURL, servers }) => {
  for (const url of [baseURL, servers.add(await serveLikeMakePlay()).url]) {
    const engine = page.waitForResponse(/\.wasm$/);
    await site.openFront(url);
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
