// The basic features of the lab.
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { binary, root, servePlayground } from "./browser.mjs";
import { audit, expect, interceptEngine, main, screenshot, test } from "./fixtures.mjs";

const minority = join(root, "examples", "split-minority.scenario");
const counter = readFileSync(join(root, "examples", "cas-counter.scenario"), "utf8");

test("renders at once and plays from the scenario's start; bars reach the playhead", async ({ page, p }) => {
  await p.open("lab.html");
  await expect.poll(() => page.evaluate(() => performance.getEntriesByName("first-frame").length)).toBe(1);
  await expect(page.locator(".member")).toHaveCount(5);
  await p.choose("CAS counter");
  // Both scenarios begin their first partition at 1000 ms.
  await p.runUntilShown(".f-partition");
  await expect(p.slider()).toHaveAttribute("aria-valuenow", /^10\d\d$/);
  await p.runUntil(barsReachPlayhead, (await p.time()) + 50);
  await p.choose("Split minority");
  await p.runUntilShown(".partition-label", "S1 S2 | S3");
  await expect.poll(() => p.time()).toBeLessThan(1100);
  await p.settled();
  await expect(p.playButton()).toHaveText("Pause");
  await p.pause();
  await p.key("?");
  await page.getByRole("button", { name: "Open a scenario" }).press("Enter");
  await expect(page.getByRole("combobox", { name: "Example" })).toHaveValue("split-minority");
});

/**
 * Runs in the page: throws if the tracks end before the playhead, and returns whether a time in ms is
 * reached.
 */
function barsReachPlayhead(until) {
  const ends = [...document.querySelectorAll(".track")].map((e) => e.getBoundingClientRect().right);
  const gap = document.querySelector(".playhead").getBoundingClientRect().left - Math.max(...ends);
  if (gap > 1) throw new Error(`the bars end ${gap} pixels before the playhead`);
  return Number.parseFloat(document.querySelector(".clock").textContent) * 1000 >= until;
}

test.describe(() => {
  test.use({ manualClock: false });

  test("plays by the browser's own clock", main, async ({ page, p }) => {
    await p.open();
    await p.choose("Calm");
    await p.speed("5");
    await p.playButton().click();
    await expect(page.locator(".halted")).toHaveText("the scenario ends here");
    await expect(p.slider()).toHaveAttribute("aria-valuenow", "4000");
  });
});

test("fast playback draws messages as dots, and a pause brings their labels back", async ({ page, p }) => {
  await p.open();
  await p.choose("CAS counter");
  await p.pause();
  await p.speed("1/5");
  await p.play();
  await p.runUntilShown('.motion-significant[d^="M"]');
  await expect(page.locator(".diagram .f-message")).toHaveCount(0);
  await p.pause();
  await expect(page.locator(".motion")).toHaveCount(0);
  await expect(page.locator(".diagram .f-message").first()).toBeVisible();
});

test("a leader is elected within three virtual seconds", async ({ p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  await expect.poll(() => p.time()).toBeLessThan(3000);
  await expect(await p.eventLog()).toContainText("leads term");
});

test("runs with an engine that was not slimmed", async ({ page, p }) => {
  // The build uses this engine if tools/slim does not recognize the output of a new version of Go.
  const whole = { path: join(root, "bin", "wasm", "castaway.wasm"), contentType: "application/wasm" };
  await page.route("**/castaway-*.wasm", (route) => route.fulfill(whole));
  await p.open();
  await p.playUntil(".member.leader");
  await p.playTo(500);
  await expect(p.verdict()).toContainText("operation");
});

test("messages travel", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  await p.press("ArrowRight", 3);
  const message = page.locator(".f-message").first();
  await expect(message).toBeVisible();
  const id = await message.getAttribute("data-id");
  const card = page.locator(`.f-message[data-id="${id}"]`);
  const before = await card.getAttribute("transform");
  await p.speed("1/1000");
  await p.panel("Space-time");
  await page.getByLabel("Skip idle time").uncheck();
  await p.play();
  await p.runFrames(3);
  await expect(card).not.toHaveAttribute("transform", before);
});

test("scrubbing back shows what was seen before", async ({ p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  await p.press("ArrowRight", 2);
  const seen = [];
  for (let i = 0; i < 40; i++) {
    seen.push([await p.position(), await p.stageMarkup()]);
    await p.press("ArrowRight");
  }
  for (const [moment, markup] of seen.reverse()) {
    await p.press("ArrowLeft");
    await expect(p.events()).toHaveAttribute("data-moment", moment);
    await expect.poll(() => p.stageMarkup()).toBe(markup);
  }
  await dragPlayhead(p, 0.02);
  const early = await p.stageMarkup();
  await dragPlayhead(p, 0.2);
  await dragPlayhead(p, 0.02);
  await expect.poll(() => p.stageMarkup()).toBe(early);
});

test("playing shows what scrubbing shows", async ({ p }) => {
  await p.open();
  await p.playUntil(".member.leader", { speed: "1/5" });
  const [moment, markup] = [await p.position(), await p.stageMarkup()];
  await p.press("Home");
  await p.key("End");
  await expect(p.events()).toHaveAttribute("data-moment", moment);
  await expect.poll(() => p.stageMarkup()).toBe(markup);
});

test("a member is crashed and restarted from its menu", main, async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  const id = await p.leader();
  await p.pick(id, "Crash");
  await expect(page.locator(`#member-${id}.down`)).toBeVisible();
  await expect(await p.eventLog()).toContainText(`S${id} crash`);
  await p.playUntil(".member.leader");
  await expect.poll(() => p.leader()).not.toBe(id);
  await p.pick(id, "Restart");
  await expect(page.locator(`#member-${id}.follower`)).toBeVisible();
});

test("a member is isolated from its menu, and healed", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  const id = await p.leader();
  await p.pick(id, "Isolate");
  await expect(page.locator(".f-partition").first()).toBeVisible();
  await expect(page.locator(".partition-label")).toContainText(`S${id} |`);
  await p.playUntil(`.member.leader:not(#member-${id})`);
  await p.pick(id, "Heal its links");
  await expect(page.locator(".partition-label")).toHaveCount(0);
});

test("a link is partitioned and healed from its menu", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  await clickLink(page, "2-5");
  await page.getByRole("menuitem", { name: "Partition S2 – S5" }).click();
  await expect(page.locator(".blocked-link")).not.toHaveCount(0);
  await expect(page.locator(".partition-label")).toContainText("S2 | S5");
  await clickLink(page, "2-5");
  await page.getByRole("menuitem", { name: "Heal link S2 – S5" }).click();
  await expect(page.locator(".blocked-link")).toHaveCount(0);
});

test("menus, help and playback work by keyboard", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  const id = await p.follower();
  await p.member(id).focus();
  await page.keyboard.press("Enter");
  await page.keyboard.press("ArrowDown");
  await expect(page.locator(".menu :focus")).toContainText("Isolate");
  await page.keyboard.press("Enter");
  await expect(page.locator(".f-partition").first()).toBeVisible();
  await expect(page.locator(`#member-${id}`)).toBeFocused();
  await page.keyboard.press("Enter");
  await expect(page.locator(".menu")).toBeVisible();
  await page.keyboard.press("Escape");
  await expect(page.locator(".menu")).toHaveCount(0);
  await page.evaluate(() => document.activeElement.blur());
  await page.keyboard.press("?");
  await expect(page.locator("dialog[open]")).toBeVisible();
  await page.keyboard.press("Escape");
  await expect(page.locator("dialog[open]")).toHaveCount(0);
  await page.evaluate(() => document.activeElement.blur());
  await page.keyboard.press("Space");
  await expect(page.getByRole("button", { name: "Pause" })).toBeVisible();
});

test("put, get and compare-and-swap from the console", main, async ({ page, p }) => {
  await p.open();
  await openFaultFree(p);
  await p.playUntil(".member.leader");
  await p.speed("1/2");
  const id = await p.leader();
  await expect(await p.send(id, "put mine 5")).toContainClass("succeeded");
  const got = await p.send(id, "get mine");
  await expect(got).toContainClass("succeeded");
  await expect(got.locator(".response-text")).toContainText("5");
  const swap = `txn --compare 'value("mine") = "5"' --then 'put mine 6' --else 'get mine'`;
  await expect(await p.send(id, swap)).toContainClass("succeeded");
  await page.locator("#command").fill(swap);
  const lines = ['if value(mine)="5"', "then put mine 6", "else get mine"];
  await expect(page.locator(".txn-preview")).toBeVisible();
  await expect(page.locator(".txn-preview .txn > span")).toHaveText(lines);
  await expect(await p.send(id, swap)).toContainClass("failed");
  await expect(page.locator(".exchange").last().locator(".txn > span")).toHaveText(lines);
  await expect((await p.send(id, "get mine")).locator(".response-text")).toContainText("6");
  await p.pause();
  await p.panel("Store");
  await expect(page.locator(".store-panel tbody")).toContainText("mine6");
});

test("a follower also serves clients", async ({ p }) => {
  await p.open();
  await openFaultFree(p);
  await p.playUntil(".member.leader");
  await p.speed("1/2");
  await expect(await p.send(await p.follower(), "put x 1")).toContainClass("succeeded");
});

test("an unknown outcome is spelled out", async ({ p }) => {
  await p.open();
  await openFaultFree(p);
  await p.playUntil(".member.leader");
  const id = await p.leader();
  await p.pick(id, "Isolate");
  await p.speed("2");
  const put = await p.send(id, "put x 1");
  await expect(put).toContainClass("unknown");
  await expect(put.locator(".response-text")).toContainText("may have happened");
});

test("an invalid command shows an error", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  await page.locator("#command").fill("putt x");
  await page.getByRole("button", { name: "Send" }).click();
  const alert = page.locator(".console .problem");
  await expect(alert).toContainText("putt");
});

test("the verdict counts operations and stays linearizable", async ({ p }) => {
  await p.open();
  await p.speed("5");
  await p.play();
  await p.runUntil(() => {
    const text = document.querySelector(".verdict")?.textContent ?? "";
    return Number(/(\d+) operations/.exec(text)?.[1] ?? 0) >= 10;
  });
  await p.pause();
  await expect(p.verdict()).toContainText("Linearizable");
});

test("acting in the past starts a new branch", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader", { speed: "1" });
  await p.press("ArrowLeft", 5);
  await expect(page.locator(".past")).toBeVisible();
  await p.pick(await p.follower(), "Crash");
  await expect(page.locator(".member.down")).toBeVisible();
  await expect(page.locator(".past")).toHaveCount(0);
});

test("a bad scenario names its line and reason, a good one runs", async ({ page, p }) => {
  await p.open();
  await p.panel("Scenario");
  const area = page.getByRole("textbox", { name: "Scenario" });
  await expect(area).toHaveValue(/castaway 1/);
  const lines = counter.split("\n");
  await area.fill([...lines.slice(0, 2), "nonsense here", ...lines.slice(2)].join("\n"));
  await page.getByRole("button", { name: "Run from the start" }).click();
  const alert = page.locator(".scenario .problem");
  await expect(alert).toContainText("line 3");
  await expect(alert).toContainText("nonsense");
  await expect(page.locator(".gutter .wrong")).toHaveText("3");
  await area.fill(counter);
  await page.getByRole("button", { name: "Run from the start" }).click();
  await expect(p.playButton()).toHaveText("Pause");
  await expect(alert).toHaveCount(0);
  await expect(page.locator(".diagram")).toBeVisible();
});

test("the user's actions appear in the scenario", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  await p.pick(2, "Crash");
  await p.panel("Scenario");
  await expect(page.getByRole("textbox", { name: "Scenario" })).toHaveValue(/crash S2/);
});

test("the menu has 15 examples, and the search finds and opens all of them", async ({ page, p }) => {
  await p.open();
  await p.panel("Scenario");
  await expect(page.getByRole("combobox", { name: "Example" }).locator("option")).toHaveCount(15);
  await page.getByRole("combobox", { name: "Example" }).selectOption({ label: "Calm" });
  await expect(page.locator(".member")).toHaveCount(3);

  const names = readdirSync(join(root, "examples"), { recursive: true })
    .filter((file) => /^(bugs\/)?[^/]+\.scenario$/.test(file))
    .map((file) => file.replace(".scenario", ""));
  await expect(page.getByRole("searchbox")).toHaveAttribute("placeholder", `Search ${names.length} examples`);
  for (const name of names) {
    await page.getByRole("searchbox").fill(name);
    await page.locator(`[data-name="${name}"]`).click();
    await p.settled();
    await expect(page.locator(".status-line.problem"), name).toHaveCount(0);
    await p.playUntil(".member.leader", { speed: "1" });
    await expect(page.locator(".status-line.problem"), name).toHaveCount(0);
  }
});

for (const [width, height] of [
  [1440, 900],
  [390, 844],
]) {
  test(`the first screen has at most 16 controls, and leads to a stale read, ${width} × ${height}`, async ({
    page,
    p,
  }) => {
    await page.setViewportSize({ width, height });
    await p.open("lab.html");
    await p.runUntilShown(".f-card");
    await p.runUntilShown(".client.succeeded");
    await p.runUntilShown('.logs-entry[title*="put counter"]');
    const controls = page.locator(
      ":is(main, footer) :is(a, button, input, select, textarea, summary, [tabindex]):visible",
    );
    await expect(controls).not.toHaveCount(0);
    expect(await controls.count(), (await controls.allTextContents()).join()).toBeLessThanOrEqual(16);
    await expect(page.locator(".site-header [aria-current]")).toHaveText("Lab");
    await expect(page.locator("body")).toHaveCSS("font-family", /^Inter/);

    // Follow the steps that the console lists, with its command.
    await expect(page.getByText("Click any member")).toBeInViewport();
    await expect(page.locator(".first-steps")).toBeInViewport({ ratio: 1 });
    const id = await p.follower();
    await p.pick(id, "Isolate");
    await expect(page.getByText("Click any member")).toHaveCount(0);
    await p.runUntil((isolated) => {
      const value = (member) =>
        /^(?:counter = )?(\d+)$/.exec(
          document.querySelector(member)?.querySelectorAll("text")[1].textContent,
        )?.[1];
      return Number(value(".member.leader:not(.isolated)")) > Number(value(`#member-${isolated}`));
    }, id);
    await page.locator("#command").fill(await page.locator(".first-steps code").textContent());
    await page.keyboard.press("Enter");
    await expect(page.locator(".exchange")).toHaveCount(1);
    await p.runUntilShown(".exchange:not(.pending)");
    await p.pause();

    await expect(page.locator(".exchange .tag")).toHaveText("stale");
    await expect(page.locator(".exchange .tag")).toBeInViewport({ ratio: 1 });
    await expectStaleRead(page, `S${id} gave you a stale response`);
    await screenshot(page, `stale-read-${width}`);
    await audit(page, "a stale read");
  });
}

/** Asserts that the headline, the client, the timeline and the verdict all mark a stale read. */
async function expectStaleRead(page, headline) {
  await expect(page.locator("h1")).toHaveText(headline);
  await expect(page.locator(".client.stale")).toContainText("stale");
  await expect(page.locator(".overview text.stale")).toHaveText("stale read");
  await expect(page.locator(".verdict.linearizable")).toContainText("A stale read is no violation");
}

test("the example of a stale read says so at its end", async ({ page, p }) => {
  await p.open();
  await p.choose("Stale read");
  await p.playUntil(".halted", { speed: "5" });
  await expectStaleRead(page, "S3 gave B a stale response");
  await expect((await p.eventLog()).locator(".stale")).toContainText("x=old (stale)");
  await p.closePanel();
  await expect(page.locator(".client.stale .f-request text")).toHaveText(["read x", "old"]);
});

test("failed transactions and unknown outcomes are marked", async ({ page, p }) => {
  await p.open("lab.html?at=0.955s");
  const log = page.locator(".log-table tbody tr").first();
  await expect(log.locator(".logs-entry b:not(:has(s))")).toHaveText(["counter = 6", "counter = 7"]);
  await expect(log.locator(".logs-entry s")).toHaveText([
    "counter = 5",
    "counter = 6",
    "counter = 6",
    "counter = 7",
  ]);
  await expect(page.locator(".log-table")).toContainText("changed nothing");
  await expect(page.locator(".client.failed")).toContainText("compare failed");
  await expect(page.locator(".overview text.failed")).toHaveText("compare failed");
  await expect(p.verdict()).toContainText("A failed compare");

  await p.playUntil(".client.unknown", { speed: "1/5" });
  await expect(page.locator(".client.unknown").first()).toContainText("no response");
  await expect(page.locator(".overview text.unknown")).toHaveText("outcome unknown");
  await expect(p.verdict()).toContainText("An unknown outcome");
});

test("light and dark", async ({ page, p }) => {
  await p.open();
  const body = page.locator("body");
  const before = await body.evaluate((e) => getComputedStyle(e).backgroundColor);
  await p.panel("Scenario");
  await page.getByRole("button", { name: "Main menu" }).click();
  await page.getByRole("radio", { name: "dark" }).check();
  await expect(body).not.toHaveCSS("background-color", before);
  await page.reload();
  await expect(page.locator(".diagram")).toBeVisible();
  await expect(body).not.toHaveCSS("background-color", before);
});

test("axe finds nothing, in all views, light and dark", async ({ page, p }) => {
  await p.open();
  await p.playUntil(".member.leader");
  await p.pick(1, "Isolate");
  for (const scheme of ["light", "dark"]) {
    await page.emulateMedia({ colorScheme: scheme });
    await audit(page, `cluster, ${scheme}`);
    await p.member(2).click();
    await audit(page, `menu, ${scheme}`);
    await page.keyboard.press("Escape");
    await p.panel("Scenario");
    await audit(page, `scenario, ${scheme}`);
    await p.closePanel();
    await p.key("?");
    await audit(page, `keys, ${scheme}`);
    await page.keyboard.press("Escape");
  }
});

test("with reduced motion, it pauses at the scenario's start", async ({ page, p }) => {
  await page.emulateMedia({ reducedMotion: "reduce" });
  await p.open("lab.html");
  await expect(p.slider()).toHaveAttribute("aria-valuenow", "950");
  await p.settled();
  await expect(p.playButton()).toHaveText("Play");
});

test.describe(() => {
  test.use({ expectedErrors: /404/ });

  test("reports an engine that fails to load", async ({ page }) => {
    await page.route("**/castaway-*.wasm", (route) => route.fulfill({ status: 404 }));
    await page.goto("lab.html");
    const alert = page.locator(".engine-alert");
    await expect(alert).toContainText("could not be loaded (status 404)");
  });
});

test("reports an engine crash and restarts the engine", async ({ page, p }) => {
  await interceptEngine(page, (engine, command, call) => {
    if (call === 20) throw new Error("out of memory");
    return engine(command);
  });
  await p.open("lab.html");
  await p.runUntilShown(".engine-alert", "has stopped");
  const alert = page.locator(".engine-alert");
  await expect(alert).toContainText("The engine has stopped: out of memory");
  await page.getByRole("button", { name: "Start again" }).click();
  await expect(alert).toHaveCount(0);
  await expect(p.slider()).toHaveAttribute("aria-valuenow", "0");
});

test("opens the file of castaway play FILE", async ({ page, p, servers }) => {
  await p.openFile(servers.add(await servePlayground(minority)));
  await p.panel("Scenario");
  await expect(page.getByRole("combobox", { name: "Example" })).toHaveValue("");
  await expect(page.getByRole("textbox", { name: "Scenario" })).toHaveValue(readFileSync(minority, "utf8"));
});

/** Drags the playhead to a fraction of the time axis. */
async function dragPlayhead(p, fraction) {
  const { page } = p;
  const box = await page.locator(".timeline").boundingBox();
  const y = box.y + 20;
  await page.mouse.move(box.x + 64, y);
  await page.mouse.down();
  await page.mouse.move(box.x + 64 + (box.width - 80) * fraction, y, { steps: 4 });
  await page.mouse.up();
  await p.settled();
}

/** Clicks a link at about a third of its length, where no other link crosses it. */
async function clickLink(page, link) {
  const at = await page.locator(`[data-link="${link}"]`).evaluate((path) => {
    const point = path.getPointAtLength(path.getTotalLength() / 2.6);
    const { x, y } = point.matrixTransform(path.getScreenCTM());
    return { x, y };
  });
  await page.mouse.click(at.x, at.y);
}

/** Opens a fault-free cluster of three members, with no client except "you". */
async function openFaultFree(p) {
  await p.choose("Calm");
  await expect(p.page.locator(".member")).toHaveCount(3);
}

for (const url of ["lab.html?at=0s", "./"]) {
  test(`a panic on ${url} gives a message and a link to the run`, async ({ page, site, other }) => {
    // The engine's side is TestPanic in wasm/internal/session.
    await interceptEngine(page, (engine, command, call) => {
      if (call < 2) return engine(command);
      const { link } = JSON.parse(engine(`{"kind":"share"}`));
      return JSON.stringify({
        panicked: true,
        link,
        problem: { text: "this is a bug in Castaway (panic: x)" },
      });
    });
    await page.goto(url);
    await expect(page.getByRole("alert")).toContainText("this is a bug in Castaway (panic: x)");
    await site.settled();
    await screenshot(page, `panic-${url.slice(0, 3).replace(/\W/g, "")}`);
    const link = page.getByRole("link", { name: "link to the run" });
    await other.open(await link.evaluate((a) => a.href));
    await expect(other.page.locator(".notice")).not.toContainText("can't be opened");
    await expect(other.page).toHaveURL(/lab\.html#s=2\./);
  });
}

test("the final verdict says that porcupine agrees", async ({ page, p }) => {
  const link = execFileSync(binary, ["link", join(root, "examples/cas-counter.scenario")], {
    encoding: "utf8",
  });
  await p.open(`lab.html${link.trim()}&at=20s`);
  await page.locator("#verdict-chip").click();
  await expect(page.getByText("porcupine agree that the history is linearizable")).toBeVisible();
  await screenshot(page, "cross-check");
  await page.setViewportSize({ width: 390, height: 800 });
  await screenshot(page, "cross-check-phone");
});
