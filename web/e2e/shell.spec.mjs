// Everything around the stage: console, editor, files, links, reload, themes, offline use and hostile
// input.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { binary, root } from "./browser.mjs";
import { audit, expect, interceptEngine, screenshot, test } from "./fixtures.mjs";
import { expectCleanLayout } from "./layout.mjs";
import { serveStatic } from "./static.mjs";

const projectorSize = { width: 1280, height: 720 };
const faultFree = "castaway 1\nmembers 3\nseed 5\nrun 10s\n";

const notice = (page) => page.locator(".notice p");
const editor = (page) => page.getByRole("textbox", { name: "Scenario" });
/** Opens a file through the file picker. */
async function openFile(p, name, buffer) {
  await p.panel("Scenario");
  await p.page.locator('input[type="file"]').setInputFiles({ name, mimeType: "text/plain", buffer });
}

/** Asserts that the lab is still responsive, by stepping forward. */
async function expectResponsive(p) {
  await p.settled();
  await p.pause();
  await p.press("ArrowRight");
}

test("console: completion by keyboard", async ({ page, p }) => {
  await p.open();
  const line = page.getByRole("combobox", { name: /Command from you/ });
  await line.click();
  await page.keyboard.type("pu");
  await p.settled();
  const options = page.locator("#completions").getByRole("option");
  await expect(options).toContainText(["put"]);
  await page.keyboard.press("ArrowDown");
  await expect(line).toHaveAttribute("aria-activedescendant", "completion-0");
  await audit(page, "completions");
  await screenshot(page, "console-completion");
  await page.keyboard.press("Tab");
  await expect(line).toHaveValue(/put/);
  await p.key("Escape");
  await expect(line).toHaveAttribute("aria-expanded", "false");
  await expect(options).toHaveCount(0);
});

test("console: multiple clients and command history", async ({ page, p }) => {
  await p.open();
  await openFile(p, "fault-free.scenario", Buffer.from(`${faultFree.trim()}\nclient W manual\n`));
  await expect(page.locator(".member")).toHaveCount(3);
  await p.settled();
  await p.playUntil(".member.leader", { speed: "1/5" });
  await p.speed("1");
  await expect((await p.send(0, "put a 1")).locator(".response-text")).toContainText("OK");
  await page.getByRole("combobox", { name: "Client" }).selectOption("W");
  await expect(await p.send(0, "put a 2")).toContainClass("succeeded");
  await expect(page.locator(".exchange").last()).toContainText("W to S");
  await p.pause();
  await page.locator("#command").focus();
  await page.keyboard.press("ArrowUp");
  await expect(page.locator("#command")).toHaveValue("put a 2");
  await page.getByRole("combobox", { name: "Client" }).selectOption({ label: "add a client" });
  await expect(page.getByRole("combobox", { name: "Client" })).toHaveValue("you2");
  await expect((await p.send(0, "get a")).locator(".response-text")).toContainText("2");
});

test("console: watch, lease and transaction", async ({ page, p }) => {
  await p.open();
  await openFile(p, "fault-free.scenario", Buffer.from(faultFree));
  await expect(page.locator(".member")).toHaveCount(3);
  await p.settled();
  await p.playUntil(".member.leader", { speed: "1/5" });
  await p.speed("1");
  await expect(await p.send(0, "lease grant 60 --id=1f")).toContainClass("succeeded");
  await page.locator("#command").fill("watch a");
  await page.getByRole("button", { name: "Send" }).click();
  await expect(await p.send(0, "put a 1 --lease=1f")).toContainClass("succeeded");
  await p.runUntilShown(".watching", "a=1");
  await expect(await p.send(0, `txn --compare 'version("a") = "1"' --then 'put a 2'`)).toContainClass(
    "succeeded",
  );
  await expect(await p.send(0, `txn --compare 'version("a") = "1"' --then 'put a 2'`)).toContainClass(
    "failed",
  );
  await p.pause();
  await p.tab("Store", "Leases");
  await expect(page.locator(".store-panel")).toContainText("1f");
});

test("editor: an applied scenario has its own end, and its leader is on the timeline", async ({
  page,
  p,
}) => {
  await p.open();
  await p.panel("Scenario");
  await editor(page).fill("castaway 1\nmembers 3\nat 1s isolate S3\nrun 2s\n");
  await page.getByRole("button", { name: "Apply" }).click();
  await p.playUntil(".halted", { speed: "5" });
  await expect(p.slider()).toHaveAttribute("aria-valuenow", "2000");
  await expect(page.locator(".overview .track").last()).toHaveClass(/leader/);
});

test("editor: shows the user's actions, and errors inline", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  await p.pick(2, "Crash");
  await p.panel("Scenario");
  await expect(editor(page)).toHaveValue(/crash S2/);
  const text = await editor(page).inputValue();
  await editor(page).fill(text.replace("crash S2", "crush S2"));
  await page.getByRole("button", { name: "Apply" }).click();
  const wrong = page.locator(".inline-error");
  await expect(wrong).toBeVisible();
  const line = text.split("\n").findIndex((l) => l.includes("crash S2")) + 1;
  await expect(wrong).toContainText(`line ${line}, column `);
  await expect(wrong).toContainText("crush");
  await expect(page.locator(".gutter .wrong")).toHaveText(String(line));
  await audit(page, "an error in the scenario");
  await screenshot(page, "scenario-error");
  await page.getByRole("button", { name: "Undo changes" }).click();
  await expect(editor(page)).toHaveValue(text);
});

test("editor: an edit keeps the playhead, and the seed field updates the text", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  const before = await p.time();
  await p.panel("Scenario");
  const text = await editor(page).inputValue();
  await editor(page).fill(text.replace(/^run .*$/m, "run 9s"));
  await p.key("Control+Enter");
  await expect(page.locator(".scenario .primary")).toBeDisabled();
  await expect(p.slider()).toHaveAttribute("aria-valuenow", String(before));
  const seed = page.getByRole("textbox", { name: "seed" });
  await seed.fill("77");
  await page.keyboard.press("Enter");
  await expect(editor(page)).toHaveValue(/^seed 77$/m);
});

test("files: opened by picker and by drop, saved as text", async ({ page, p }) => {
  await p.open();
  await openFile(p, "fault-free.scenario", Buffer.from(faultFree));
  await expect(page.locator(".member")).toHaveCount(3);
  await p.settled();
  const [download] = await Promise.all([page.waitForEvent("download"), p.mainMenu("Save the scenario")]);
  expect(download.suggestedFilename()).toBe("run.scenario");
  expect(readFileSync(await download.path(), "utf8")).toBe(faultFree);
  await drop(page, "one.scenario", faultFree.replace("members 3", "members 1"));
  await expect(page.locator(".member")).toHaveCount(1);
});

test("files: exports images and the history", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader", { speed: "1" });
  await p.speed("5");
  await p.play();
  await p.tab("Space-time", "History");
  await p.runUntil(() => document.querySelectorAll(".op.succeeded").length > 3);
  await p.pause();
  const saved = async (item) => {
    const [download] = await Promise.all([page.waitForEvent("download"), p.mainMenu(item)]);
    return { name: download.suggestedFilename(), body: readFileSync(await download.path()) };
  };
  const svg = await saved("as SVG");
  expect(svg.name).toBe("cas-counter.svg");
  expect(svg.body.toString()).toContain("<svg");
  const png = await saved("as PNG");
  expect([...png.body.subarray(0, 4)]).toEqual([0x89, 0x50, 0x4e, 0x47]);
  const history = await saved("Save the history");
  expect(history.name).toBe("cas-counter.jsonl");
  const output = execFileSync(binary, ["check", "-"], { input: history.body, encoding: "utf8" });
  expect(output).toContain("linearizable");
});

/** Drops a file on the page, as from a file manager. */
async function drop(page, name, text) {
  const data = await page.evaluateHandle(
    ([n, t]) => {
      const transfer = new DataTransfer();
      transfer.items.add(new File([t], n));
      return transfer;
    },
    [name, text],
  );
  await page.dispatchEvent("body", "dragover", { dataTransfer: data });
  await page.dispatchEvent("body", "drop", { dataTransfer: data });
}

test("links: made, copied, and opened in another window", async ({ page, p, other, baseURL }) => {
  await p.open();
  await p.playUntil(".member.leader");
  await p.pick(2, "Crash");
  const moment = await p.position();
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await p.panel("Scenario");
  await page.getByRole("button", { name: "Share", exact: true }).click();
  const field = page.getByRole("textbox", { name: "Link" });
  await expect(field).toBeVisible();
  await audit(page, "share");
  await screenshot(page, "share");
  await page.getByRole("button", { name: "Copy" }).click();
  await expect(page.getByText("Copied.")).toBeVisible();
  const link = await field.inputValue();
  await expect.poll(() => page.evaluate(() => navigator.clipboard.readText())).toBe(link);
  expect(link.split("#s=2.")[0]).toBe(`${baseURL}lab.html`);
  await other.open(link);
  await expect(other.events()).toHaveAttribute("data-moment", moment);
  await other.panel("Scenario");
  await expect(editor(other.page)).toHaveValue(/crash S2/);
  // A link without a moment plays.
  await other.page.evaluate(
    (l) => {
      location.hash = l;
    },
    new URL(link).hash.replace(/&.*/, ""),
  );
  await expect(other.page.getByRole("button", { name: "Pause", exact: true })).toBeVisible();
});

test("links: malformed ones show an error, and the lab stays responsive", async ({ page, p }) => {
  const texts = [
    "#s=2.",
    "#s=2.AAAA",
    "#s=3.AAAAAAAA",
    "#s=99999999999999999999.x",
    "#s=2.%00%ff</script><script>alert(1)</script>",
    `#s=2.${"A".repeat(150_000)}`,
  ];
  for (const [i, text] of texts.entries()) {
    await page.goto(`./?at=0s&n=${i}${text}`, { waitUntil: "commit" });
    await expect(notice(page)).toContainText("can't be opened");
    await expect(page.locator(".diagram .member").first()).toBeVisible();
    await expectResponsive(p);
  }
  await page.getByRole("button", { name: "Dismiss" }).click();
  await expect(notice(page)).toBeHidden();
  await page.evaluate(() => {
    location.hash = "#s=2.BBBB";
  });
  await expect(notice(page)).toContainText("can't be opened");
  await expectResponsive(p);
});

test("files: malformed ones show an error, and the lab stays responsive", async ({ page, p }) => {
  await p.open();
  const expectRejected = async (name, body, message) => {
    await openFile(p, name, body);
    await expect(notice(page)).toContainText(message);
    await page.getByRole("button", { name: "Dismiss" }).click();
    await expectResponsive(p);
  };
  await expectRejected("junk.bin", Buffer.from([0xff, 0xfe, 0, 1, 2, 0x80]), "is not a text file");
  await expectRejected("nulls.scenario", Buffer.alloc(1000), "is not a text file");
  await expectRejected("huge.scenario", Buffer.alloc(5 << 20, "#"), "at most 4 MiB");
  await expectRejected("later.scenario", Buffer.from("castaway 9\nrun 1s\n"), "version");
  await expectRejected(
    "long.scenario",
    Buffer.from(`castaway 1\n${"#\n".repeat(250_000)}run 1s\n`),
    "can't be opened",
  );
  await expectRejected(
    "deep.scenario",
    Buffer.from(`castaway 1\nat 1s ${"(".repeat(100_000)}\nrun 1s\n`),
    "can't be opened",
  );
  await expectRejected(
    "markup.scenario",
    Buffer.from("castaway 1\n</script><script>alert(1)</script><img src=x onerror=alert(1)>\nrun 1s\n"),
    "</script>",
  );
  await expect(page.locator(".inline-error")).toContainText("line 2");
  await screenshot(page, "refused-file");
});

test("text is never markup", async ({ page, p }) => {
  await p.open();
  const text =
    "castaway 1\nmembers 3\nclient you2 manual\nat 1ms say '<img src=x onerror=alert(1)><b>bold</b>'\nat 500ms client you2 put '<script>alert(1)</script>' '</script><b>x</b>'\nrun 2s\n";
  await openFile(p, "markup.scenario", Buffer.from(text));
  await expect(page.locator(".member")).toHaveCount(3);
  await p.settled();
  await p.tab("Space-time", "History");
  await p.playUntil(".op", { speed: "1" });
  await p.panel("Store");
  await p.playUntil(".store-panel tbody", { speed: "1", text: "</script>" });
  await expect(page.locator("#app :is(script, img, b:text-is('bold'), b:text-is('x'))")).toHaveCount(0);
});

test("reload: restores the run, playhead, actions, tab and draft", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  await p.pick(2, "Crash");
  await p.speed("fastest");
  await p.panel("Space-time");
  await page.getByLabel("Skip idle time").uncheck();
  await p.panel("Scenario");
  await expect(editor(page)).toHaveValue(/crash S2/);
  const text = await editor(page).inputValue();
  await editor(page).fill(`${text}# a thought\n`);
  await p.settled();
  const moment = await p.position();
  await page.reload();
  await expect(p.events()).toHaveAttribute("data-moment", moment);
  await expect(editor(page)).toHaveValue(`${text}# a thought\n`);
  await p.settled();
  await expect(p.playButton()).toHaveText("Play");
  await p.panel("Space-time");
  await expect(page.getByLabel("Skip idle time")).not.toBeChecked();
});

test("reload: a damaged visit is reported, and a new run starts", async ({ page, p }) => {
  await p.open();
  for (const bad of ["{", "[]", '{"version":1}', '{"version":7}', "null", `"${"x".repeat(10_000)}"`]) {
    await reloadWithVisit(page, bad);
    await expect(notice(page)).toContainText("can't be read");
    await expect(page.locator(".diagram .member").first()).toBeVisible();
  }
  const visit = {
    version: 2,
    run: "nonsense",
    time: 0,
    events: 0,
    heads: [0],
    counts: [0],
    hurry: true,
    chosen: "",
    link: "",
    speed: 1,
    view: {},
    edited: "",
  };
  await reloadWithVisit(page, JSON.stringify(visit));
  await expect(notice(page)).toContainText("no longer works");
  await expect(page.locator(".diagram .member").first()).toBeVisible();
});

/** Loads the page with a text in place of the saved visit. */
async function reloadWithVisit(page, text) {
  await page.addInitScript((t) => {
    sessionStorage.setItem("castaway.run", t);
  }, text);
  await page.reload();
}

test("an unresponsive engine can be stopped", async ({ page, p }) => {
  await interceptEngine(page, (engine, command) => {
    while (command.includes("# hang"));
    return engine(command);
  });
  await p.open();
  const alert = page.getByRole("alert").filter({ hasText: "has not responded" });
  await expect(alert).toHaveCount(0); // a slow start of the engine shows it too
  await openFile(p, "hang.scenario", Buffer.from(`${faultFree}# hang\n`));
  await expect(alert).toBeVisible();
  await page.getByRole("button", { name: "Stop it" }).click();
  await page.getByRole("button", { name: "Start again" }).click();
  await expect(page.locator(".engine-alert")).toHaveCount(0);
  await expectResponsive(p);
});

test("embedded: honours the embed, at and keys parameters", async ({ page, p }) => {
  await page.setViewportSize({ width: 900, height: 600 });
  await page.goto("?embed=cluster,timeline&at=1.3s&keys=off");
  await expect(p.slider()).toHaveAttribute("aria-valuenow", "1300");
  await expect(page.locator("header, .console, .verdict, .log-table, #drawer, .drawer-buttons")).toHaveCount(
    0,
  );
  await expect(page.locator(".overview")).toBeVisible();
  await p.settled();
  await expect(p.playButton()).toHaveText("Play");
  await page.keyboard.press("ArrowRight");
  await p.key("?");
  await expect(p.slider()).toHaveAttribute("aria-valuenow", "1300");
  await expect(page.locator("dialog[open]")).toHaveCount(0);
  await audit(page, "embedded");
  await screenshot(page, "embedded");
  await page.goto("?embed=console,store,verdict,spacetime");
  await expect(page.locator(".console")).toBeVisible();
  await expect(page.locator(".verdict")).toBeVisible();
  await p.panel("Space-time");
  await expect(page.locator(".space-time")).toBeVisible();
  await screenshot(page, "embedded-console");
});

test("a link can hide the scenario's text", async ({ page, p }) => {
  await p.open("?hide=scenario");
  await p.panel("Scenario");
  await expect(page.locator("#bug-pill")).toBeVisible();
  await expect(editor(page)).toHaveCount(0);
  await expect(page.getByRole("combobox", { name: "Example" })).toHaveCount(0);
  await expect(page.getByRole("button", { name: "Share", exact: true })).toHaveCount(0);
});

test("presenter: large text, stepping between marks, blank screen", async ({ page, p }) => {
  await page.setViewportSize(projectorSize);
  await p.open();
  await p.choose("First lesson");
  await p.pause();
  await page.locator("body").click({ position: { x: 5, y: 5 } });
  await page.keyboard.press("p");
  await expect(page.locator("[data-presenter]")).toBeVisible();
  await p.key("PageDown");
  await expect(p.playButton()).toHaveText("Pause");
  await p.runUntilShown("button.play", "Play");
  await expect(p.events(), "at the first caption").toHaveAttribute("data-moment", / 200000000$/);
  await screenshot(page, "presenter");
  await p.key("PageDown");
  await expect(p.playButton()).toHaveText("Pause");
  await p.key("PageDown");
  await expect(p.playButton()).toHaveText("Play");
  await expect(p.events(), "a second press skips ahead").toHaveAttribute("data-moment", / 1000000000$/);
  await p.key("PageUp");
  await expect(p.events()).toHaveAttribute("data-moment", / 200000000$/);
  await expectCleanLayout(page, "presenter");
  const small = () =>
    page.evaluate(smallText, [
      ".caption",
      ".status-line",
      ".drawer-buttons button",
      ".time-bar button",
      ".member text[font-weight='700']",
    ]);
  await expect.poll(small).toEqual([]);
  for (const part of ["Scenario", "Members", "Store", "Space-time"]) {
    await p.panel(part);
    await expectCleanLayout(page, `presenter, ${part}`);
    await audit(page, `presenter, ${part}`);
    await screenshot(page, `presenter-${part.toLowerCase()}`);
    const overflow = () => page.evaluate(() => document.documentElement.scrollHeight - innerHeight);
    await expect.poll(overflow, `vertical overflow of ${part}`).toBeLessThanOrEqual(0);
  }
  await page.keyboard.press("b");
  await expect(page.locator(".blank")).toBeVisible();
  await page.keyboard.press("b");
  await expect(page.locator(".blank")).toHaveCount(0);
});

/** The texts that are smaller than 24 pixels on the screen, and the selectors that match no text. */
function smallText(selectors) {
  const zoom = document.querySelector(".app").currentCSSZoom;
  return selectors.flatMap((s) => {
    const shown = [...document.querySelectorAll(s)].filter((e) => e.checkVisibility());
    if (shown.length === 0) return [`${s}: not shown`];
    return shown
      .filter((e) => Number.parseFloat(getComputedStyle(e).fontSize) * zoom < 23.9)
      .map((e) => `${s}: ${getComputedStyle(e).fontSize}`);
  });
}

for (const scheme of ["light", "dark"]) {
  test(`axe finds nothing in any tab, ${scheme}`, async ({ page, p }) => {
    await page.emulateMedia({ colorScheme: scheme });
    await p.open();
    await p.playUntil(".member.leader");
    await p.forEachTab((name) => audit(page, `${name}, ${scheme}`));
    await page.getByRole("button", { name: "Main menu" }).click();
    await audit(page, `main menu, ${scheme}`);
    await screenshot(page, `main-menu-${scheme}`);
    await page.keyboard.press("Escape");
    await expectCleanLayout(page, `the main menu was open, ${scheme}`);
  });
}

test.describe(() => {
  test.use({ manualClock: false });

  test("the live region announces events at a limited rate", async ({ page, p }) => {
    await page.clock.install({ time: 0 });
    await page.clock.pauseAt("2000-01-01");
    await p.open();
    await page.clock.runFor(100); // the page's effects run, and start the timer of 2500 ms
    const region = page.locator(".visually-hidden[aria-live]");
    await p.press("e");
    await page.clock.runFor(2500);
    await expect(region).toHaveText(/^.{1,599}$/);
    const first = await region.textContent();
    await p.press("f");
    await page.clock.runFor(2000);
    await expect(region).toHaveText(first);
    await page.clock.runFor(500);
    await expect(region).not.toHaveText(first);
    await expect(region).toHaveText(/^.{1,599}$/);
  });
});

test.describe(() => {
  test.use({ serviceWorkers: "allow" });

  test("works from a subfolder of a static server, and then offline", async ({ page, p, servers }) => {
    const server = servers.add(await serveStatic(join(root, "bin", "site"), "/some/where/"));
    await p.open(`${server.url}lab.html`);
    const cached = async () => {
      await navigator.serviceWorker.ready;
      return (await (await caches.open((await caches.keys())[0])).keys()).map(({ url }) => url).join();
    };
    await expect.poll(() => page.evaluate(cached)).toMatch(/castaway-.{8}\.wasm/);
    server.stop();
    await page.reload();
    await expect(page.locator(".diagram .member").first()).toBeVisible();
    await expectResponsive(p);
    // Pages of single bugs are not cached, so the service worker redirects to bugs.html.
    await page.goto(`${server.url}bugs/vote-not-persisted.html`);
    await expect(page.locator(".shown .f-scene .f-member").first()).toBeVisible();
  });
});

test("castaway.html runs from a file, alone", async ({ page, p, context }) => {
  const file = `file://${join(root, "bin", "site", "castaway.html")}`;
  const requests = [];
  context.on("request", (request) => requests.push(request.url()));
  await p.open(`${file}#lab`);
  await expectResponsive(p);
  await p.panel("Scenario");
  await page.getByRole("button", { name: "Share", exact: true }).click();
  await expect(page.getByRole("textbox", { name: "Link" })).toHaveValue(/castaway\.html#s=2\./);
  expect(requests.filter((r) => !r.startsWith(file) && !/^(blob|data):/.test(r))).toEqual([]);
});
