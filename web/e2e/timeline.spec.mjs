// The playhead, branches, timeline tracks, the verdict and known bugs.
import { audit, auditBusy, expect, screenshot, test } from "./fixtures.mjs";
import { expectCleanLayout } from "./layout.mjs";

/** Locates the operation bars with a given outcome. */
const bars = (page, outcome) => page.locator(`.history .op.${outcome}[data-op]`);

async function choose(p, title, speed = "1/2") {
  await p.choose(title);
  await p.speed(speed);
}

/** Begins a branch: the first leader crashes in it as soon as it leads. */
async function crashInThePast(p) {
  await p.playTo(900);
  await p.key("Home");
  await p.press("e");
  const leader = await p.leader();
  await p.pick(leader, "Crash");
  return leader;
}

const currentBranchTab = (page) =>
  page.getByRole("tablist", { name: "Branches of the run" }).getByRole("tab", { selected: true });

test("finds the next and previous election, commit, response and fault", async ({ page, p }) => {
  await p.open();
  await choose(p, "CAS counter");
  for (const [word, key] of [
    ["election", "e"],
    ["commit", "o"],
    ["response", "n"],
    ["fault", "f"],
  ]) {
    await p.tab("Space-time", "History");
    await page.getByRole("button", { name: "To the start" }).click();
    await page.getByRole("button", { name: `Next ${word}` }).click();
    await p.settled();
    await expect.poll(() => p.time(), `the first ${word}`).toBeGreaterThan(0);
    const [first, time] = [await p.position(), await p.time()];
    await p.press(key);
    await expect.poll(() => p.time(), `a later ${word}`).toBeGreaterThanOrEqual(time);
    await p.press(`Shift+${key}`);
    await expect(p.events(), `back at the first ${word}`).toHaveAttribute("data-moment", first);
    await p.press(key);
    await page.getByRole("button", { name: `Previous ${word}` }).click();
    await p.settled();
    await expect(p.events(), `back at the first ${word} by button`).toHaveAttribute("data-moment", first);
  }
  await expect((await p.eventLog()).locator("li").first()).toContainText("is partitioned from");
  await p.key("Home");
  await page.keyboard.press("Shift+F");
  await expect(page.locator(".status-line.problem")).toBeVisible();
  await expect(page.locator(".status-line.problem")).toContainText("no earlier fault");
});

test("a search for an election that never comes stays, and says so", async ({ page, p }) => {
  await p.open();
  await choose(p, "Calm");
  await p.press("e");
  const time = await p.time();

  await p.key("e");
  await expect(page.locator(".status-line.problem")).toContainText("no later election");
  expect(await p.time()).toBe(time);
  await expect(p.slider(), "the run is no longer than its scenario").toHaveAttribute("aria-valuemax", "4000");
});

test("steps both ways, Home and End", async ({ page, p }) => {
  await p.open();
  await choose(p, "CAS counter");
  await p.press("e");
  const moment = await p.position();
  await page.getByRole("button", { name: "Step", exact: true }).click();
  await p.settled();
  await expect(p.events()).not.toHaveAttribute("data-moment", moment);
  await page.getByRole("button", { name: "Back", exact: true }).click();
  await p.settled();
  await expect(p.events()).toHaveAttribute("data-moment", moment);
  await p.press("ArrowRight", 3);
  const furthest = await p.position();
  await p.press("Home");
  await expect(p.slider()).toHaveAttribute("aria-valuenow", "0");
  await p.press("End");
  await expect(p.events()).toHaveAttribute("data-moment", furthest);
});

test("speeds range from 1/1000 to fastest", async ({ page, p }) => {
  await p.open();
  await choose(p, "Calm");
  await p.panel("Space-time");
  const labels = page.getByLabel("speed").locator("option");
  await expect(labels.first()).toHaveText("1/1000");
  await expect(labels.last()).toHaveText("fastest");
  // The step length adapts to the duration of calls. Here they take no time, on any machine.
  await page.evaluate(() => {
    performance.now = () => 0;
  });
  await page.getByLabel("speed").selectOption({ label: "fastest" });
  await p.play();
  await p.runUntilShown("button.play", "Play");
  await expect(p.slider()).toHaveAttribute("aria-valuenow", "4000");
  await expect(page.locator(".halted")).toContainText("the scenario ends here");
  // At the next lower speed, 60 frames would end at 14 s.
  await p.play();
  await p.runUntil(() => Number.parseFloat(document.querySelector(".clock").textContent) > 20, null, {
    maxFrames: 60,
  });
  await p.pause();
  await page.keyboard.press("-");
  await expect(page.getByLabel("speed")).toHaveValue("10");
});

test("undo and redo, by key and by button", async ({ page, p }) => {
  await p.open();
  await choose(p, "CAS counter");
  await p.press("e");
  await p.member(1).click(); // which removes the hint
  await p.key("Escape");
  await p.tab("Space-time", "History");
  const before = await p.position();
  const markup = await p.stageMarkup();
  const undo = page.getByRole("button", { name: "Undo", exact: true });
  await expect(undo).toHaveCount(0);
  const id = await p.follower();
  await p.pick(id, "Crash");
  await expect(page.locator(`#member-${id}.down`)).toBeVisible();
  await page.evaluate(() => document.activeElement.blur());
  await page.keyboard.press("Control+z");
  await expect(page.locator(`#member-${id}.follower`)).toBeVisible();
  await p.settled();
  await expect(p.events()).toHaveAttribute("data-moment", before);
  await expect.poll(() => p.stageMarkup()).toBe(markup);
  await page.keyboard.press("Control+Shift+z");
  await expect(page.locator(`#member-${id}.down`)).toBeVisible();
  await undo.click();
  await expect(page.locator(`#member-${id}.follower`)).toBeVisible();
  await page.getByRole("button", { name: "Redo", exact: true }).click();
  await expect(page.locator(`#member-${id}.down`)).toBeVisible();
});

test("an action in the past creates a branch, which can be switched and deleted", async ({ page, p }) => {
  await p.open();
  await choose(p, "CAS counter");
  await p.playTo(800);
  const end = await p.position();
  await p.key("Home");
  await p.press("e");
  await p.pick(await p.leader(), "Crash");
  await expect(page.locator(".branches")).toBeVisible();
  await expect(currentBranchTab(page)).toContainText("crash S");
  await p.playTo(400, "1/5");
  await screenshot(page, "branches");
  const tabs = page.getByRole("tablist", { name: "Branches of the run" }).getByRole("tab");
  await expect(tabs).toHaveCount(2);
  await tabs.first().click();
  await p.settled();
  await expect(currentBranchTab(page)).toContainText("main");
  await expect(page.locator(".member.down")).toHaveCount(0);
  await page.evaluate(() => document.activeElement.blur());
  await p.key("End");
  await expect(p.events(), "the future that was seen stays").toHaveAttribute("data-moment", end);
  await tabs.first().focus();
  await page.keyboard.press("ArrowRight");
  await expect(page.locator(".member.down")).toBeVisible();
  await expect(currentBranchTab(page)).toContainText("crash S");
  await audit(page, "branches", ".app");
  await page.getByRole("button", { name: "delete this branch" }).click();
  await expect(page.locator(".branches")).toHaveCount(0);
  await expect(page.locator(".member.down")).toHaveCount(0);
});

test("two branches side by side, with the first difference in words", async ({ page, p }) => {
  await p.open();
  await choose(p, "CAS counter");
  const leader = await crashInThePast(p);
  await p.playTo(1500);
  await page.getByLabel("compare with").selectOption({ label: "main" });
  await expect(page.locator("section.compared")).toBeVisible();
  await p.settled();
  await expect(page.locator(".compared .timeline")).toHaveCount(2);
  await expect(page.locator(".difference-text")).toContainText(`crash`);
  await expect(page.locator(".difference"), "the difference is marked on both").toHaveCount(2);
  await expect(
    page.locator(".side-by-side tr.differs", { hasText: `S${leader}` }).filter({ hasText: "down" }),
  ).not.toHaveCount(0);
  await screenshot(page, "compare");
  await audit(page, "comparison", ".app");
  await page.setViewportSize({ width: 1280, height: 720 });
  await page.evaluate(() => document.activeElement.blur());
  await p.key("p");
  await expect(page.locator("[data-presenter] .compared")).toBeVisible();
  await screenshot(page, "compare-lecture");
  await expectCleanLayout(page, "comparison in a lecture");

  await page.getByRole("button", { name: "switch to it" }).click();
  await expect(currentBranchTab(page)).toContainText("main");
  await page.getByLabel("compare with").selectOption({ label: "none" });
  await expect(page.locator(".compared")).toHaveCount(0);
});

test("a reload keeps the branches, comparison, undo history, playhead and tabs", async ({ page, p }) => {
  await p.open();
  const captureState = async () => ({
    branches: await page
      .getByRole("tablist", { name: "Branches of the run" })
      .getByRole("tab")
      .allTextContents(),
    present: await currentBranchTab(page).textContent(),
    beside: await page.getByLabel("compare with").locator("option:checked").textContent(),
    table: await page.locator(".side-by-side").textContent(),
    bars: await page
      .locator(".timeline > svg:first-child")
      .evaluateAll((list) => list.map((e) => e.innerHTML)),
    moment: await p.position(),
    tabs: await page.locator("[role=tab][aria-selected=true]").allTextContents(),
    picture: await p.stageMarkup(),
  });
  await choose(p, "CAS counter");
  const leader = await crashInThePast(p);
  await p.playTo(700);
  await page.getByLabel("compare with").selectOption({ label: "main" });
  await p.tab("Members", "Disk");
  await p.key("Control+z");
  await p.key("Control+Shift+z");
  await expect(page.locator(`#member-${leader}.down`)).toBeVisible();
  await page.getByLabel("compare with").selectOption({ label: "main" });
  await p.playTo(600);
  await p.press("ArrowLeft", 3);
  const before = await captureState();
  expect(before.branches.length).toBe(2);
  expect(before.bars).not.toEqual([]);
  expect(before.tabs).not.toEqual([]);
  await page.reload();
  await expect(page.locator(".diagram .member").first()).toBeVisible();
  await p.settled();
  await expect.poll(() => captureState()).toEqual(before);
  await p.panel("Members");
  await expect(page.getByRole("tab", { name: "Disk" })).toHaveAttribute("aria-selected", "true");

  await page.keyboard.press("Control+z");
  await expect(page.locator(`#member-${leader}.leader`)).toBeVisible();
  await expect(page.locator(".branches")).toHaveCount(0);
  await p.settled();
  await page.reload();
  await expect(page.locator(`#member-${leader}.leader`)).toBeVisible();
  await p.settled();
  await page.keyboard.press("Control+Shift+z");
  await expect(page.locator(`#member-${leader}.down`)).toBeVisible();
  await expect(currentBranchTab(page)).toHaveText(before.present);
});

test("each outcome of an operation has its own shape and legend entry", async ({ page, p }) => {
  await p.open();
  await choose(p, "CAS counter");
  await p.tab("Space-time", "History");
  await p.playTo(4700);
  for (const outcome of ["succeeded", "failed", "refused", "unknown"]) {
    await expect(bars(page, outcome), outcome).not.toHaveCount(0);
    await expect(page.locator(".tracks-legend")).toContainText(
      { failed: "comparison failed" }[outcome] ?? outcome,
    );
  }
  await expect.poll(() => page.locator(".op .effect").count(), "ticks of effect").toBeGreaterThan(10);
  const shape = (outcome) =>
    bars(page, outcome)
      .first()
      .evaluate((g) =>
        [...g.children]
          .filter((c) => !/title|effect/.test(c.outerHTML))
          .map((c) => c.tagName)
          .join(),
      );
  const shapes = () => Promise.all(["succeeded", "failed", "unknown"].map(shape));
  await expect.poll(async () => new Set(await shapes()).size).toBe(3);
  await choose(p, "Reads");
  await p.tab("Space-time", "History");
  await p.playTo(3000);
  await expect(page.locator(".tracks-legend")).toContainText("serializable read");
  await screenshot(page, "tracks-reads");
});

test("captions and marks of the scenario", async ({ page, p }) => {
  await p.open();
  await choose(p, "First lesson");
  const caption = page.locator(".caption");
  await p.key("m");
  await expect(caption).toContainText("Members that hear from no leader ask for votes.");
  await p.key("m");
  await expect(caption).toContainText("The leader is isolated");
  await expect(p.slider()).toHaveAttribute("aria-valuenow", "1000");
  await p.tab("Space-time", "History");
  await page.getByRole("button", { name: "Previous mark" }).click();
  await p.settled();
  await expect(p.slider()).toHaveAttribute("aria-valuenow", "200");
  await expect.poll(() => page.locator(".marks .mark-flag").count()).toBeGreaterThanOrEqual(3);
  await screenshot(page, "captions");
});

test("the verdict lists all checks, and Show me seeks to the violation", async ({ page, p }) => {
  await p.open();
  await choose(p, "CAS counter");
  await p.playTo(2000);
  await page.locator("#verdict-chip").click();
  const panel = page.getByRole("region", { name: "Verdict" });
  await expect(panel).toBeVisible();
  await expect(panel).toContainText("linearizable");
  await expect.poll(() => panel.locator(".checks li").count()).toBeGreaterThanOrEqual(3);
  await screenshot(page, "verdict");
  await audit(page, "verdict", ".verdict-panel");
  await page.keyboard.press("Escape");
  await expect(panel).toHaveCount(0);
  await expect(page.locator("#verdict-chip")).toBeFocused();

  await choose(p, "Planted bug");
  await p.playTo(4500);
  await expect(p.verdict()).toContainText("Violation");
  await page.locator("#verdict-chip").click();
  await expect(panel.locator(".checks")).toContainText(/No verdict on .*: checking has stopped/);
  await panel.getByRole("button", { name: "Show me" }).click();
  const cause = page.getByRole("region", { name: "Cause" });
  await expect(cause).toBeVisible();
  await p.settled();
  await expect.poll(() => p.time()).toBeGreaterThan(3000);
  await expect.poll(() => p.time()).toBeLessThan(3500);
  await expect(cause.locator(".h-blamed")).toContainText("read x old");
  await expect(cause).toContainText("write x = new OK");
  await expect
    .poll(() => page.locator(".op .halo").count(), "the operations are ringed")
    .toBeGreaterThanOrEqual(2);
  await expect(page.locator(".violation-mark")).toHaveCount(1);
  await screenshot(page, "violation");
  await audit(page, "violation", ".app");
  await cause.getByRole("button").click();
  await expect(cause).toHaveCount(0);
  await expect(page.locator(".op .halo")).toHaveCount(0);
});

test("a bug is injected, its example is watched, and it is removed again", async ({ page, p }) => {
  await p.open("lab.html");
  await p.panel("Scenario");
  await page.locator("#bug-pill").click();
  const dialog = page.getByRole("dialog", { name: "Known bugs" });
  await dialog.getByLabel("commit-old-term").check();
  await expect(dialog).toContainText(
    "An entry of an earlier term counts as committed once it is on a majority.",
  );
  await expect(dialog).toContainText("LeaderCompleteness. The rule: A new leader has all committed entries.");
  await expect(dialog.getByRole("link", { name: "Explanation and sources" })).toHaveAttribute(
    "href",
    /commit-old-term/,
  );
  await expect(dialog.getByRole("button", { name: "S1 commits its old entry" })).toBeVisible();
  await screenshot(page, "bugs");
  await audit(page, "bugs", "dialog");
  await dialog.getByRole("button", { name: "Break it yourself" }).click();
  await expect(dialog).toBeHidden();
  await expect(p.verdict()).toContainText("Injected bug: commit-old-term");
  await p.pause();
  await p.panel("Scenario");
  await page.locator("#bug-pill").click();
  await dialog.getByRole("button", { name: "Watch an example" }).click();
  await expect(dialog).toBeHidden();
  await p.runUntilShown(".verdict.violation");
  await p.runUntilShown("button.play", "Play");
  await expect(page.locator(".halted")).toContainText("stopped at a violation");
  await page.locator("#verdict-chip").click();
  await page.getByRole("button", { name: "Show me" }).click();
  const cause = page.getByRole("region", { name: "Cause" });
  await cause.getByRole("button", { name: "S1 commits its old entry" }).click();
  await p.settled();
  await expect(cause.locator("[aria-pressed=true]")).toHaveCount(1);
  await expect(page.locator(".verdict.violation"), "a step before the last has no violation").toHaveCount(0);
  await audit(page, "the steps of a bug's narrative", ".app");
  await screenshot(page, "bug-narrative");
  await p.panel("Scenario");
  await page.locator("#bug-pill").click();
  await dialog.getByRole("button", { name: "Remove commit-old-term" }).click();
  await expect(page.locator("#bug-pill")).toContainText("none");
});

test("a bug search shows progress, can be cancelled, and opens the shrunk run", async ({ page, p }) => {
  await p.open("lab.html");
  await p.panel("Scenario");
  await page.locator("#bug-pill").click();
  const dialog = page.getByRole("dialog", { name: "Known bugs" });
  await dialog.getByLabel("torn-middle-accepted").check();
  const search = dialog.getByRole("region", { name: "Search" });
  // Otherwise the search could end before it is cancelled.
  await p.withEngineHeld(async () => {
    await dialog.getByRole("button", { name: "Search for a failing run" }).click();
    await expect(search.getByRole("button", { name: "Cancel" })).toBeVisible();
    await screenshot(page, "search");
    await auditBusy(page, "search in progress", "dialog");
    await search.getByRole("button", { name: "Cancel" }).click();
  });
  await expect(search).toContainText("Cancelled");
  await page.setViewportSize({ width: 390, height: 800 });
  await dialog.getByLabel("local-leader-read").check();
  await dialog.getByRole("button", { name: "Search for a failing run" }).click();
  await expect(search.locator("dd").first()).toHaveText(/^[1-9]/);
  await audit(page, "finished search", "dialog");
  const watch = search.getByRole("button", { name: "Watch the run" });
  await expect(watch).toBeInViewport();
  await page.setViewportSize({ width: 1440, height: 900 });
  await screenshot(page, "search-found");
  await watch.click();
  await expect(dialog).toBeHidden();
  await expect(page.locator("#bug-pill")).toContainText("local-leader-read");
  await p.speed("fastest");
  await p.runUntilShown(".verdict.violation");
  await p.pause();
});

/** Intercepts frames from now on. Returns a function that reports when each election timer expires. */
async function electionTimers(page) {
  await page.evaluate(() => {
    const parse = JSON.parse;
    JSON.parse = (text) => {
      const value = parse(text);
      if (value?.members) globalThis.newest = value;
      return value;
    };
  });
  return () =>
    page.evaluate(() =>
      globalThis.newest.members
        .filter((m) => m.role !== "leader" && m.role !== "down")
        .map((m) => m.timerUntil),
    );
}

test("RaftScope's keyboard shortcuts", async ({ page, p }) => {
  await p.open();
  await choose(p, "Calm");
  await p.press("e");
  const leader = await p.leader();
  await page.keyboard.press("c");
  await expect(page.locator(".exchange")).toBeVisible();
  await expect(page.locator(".exchange .request")).toContainText("request");
  await p.key("r");
  await expect(page.locator(`#member-${leader}.follower`)).toBeVisible();
  await p.playUntil(".member.leader", { speed: "1/5" });
  const other = await p.follower();
  await p.pick(other, "Crash");
  await expect(page.locator(`#member-${other}.down`)).toBeVisible();
  await page.evaluate(() => document.activeElement.blur());
  await page.keyboard.press("u");
  await expect(page.locator(`#member-${other}.follower`)).toBeVisible();
  await p.playUntil(".member.leader", { speed: "1/5" });
  const term = () => page.locator(".member.leader").first().textContent();
  const before = await term();
  await page.keyboard.press("r");
  await expect(page.locator(".member.leader")).toHaveCount(0);
  await p.settled();
  const timers = await electionTimers(page);
  await p.key("a");
  await expect.poll(async () => new Set(await timers()).size, "all timers run out at once").toBe(1);
  await p.playUntil(".member.leader", { speed: "1/5" });
  await expect.poll(() => term()).not.toBe(before);
  await page.keyboard.press("r");
  await expect(page.locator(".member.leader")).toHaveCount(0);
  await p.settled();
  await p.key("t");
  const offsets = async () => (await timers()).map((time, _, [first]) => time - first);
  await expect.poll(offsets).toEqual([0, 100e6, 200e6]);
  for (const [key, name, members, time] of [
    ["l", "Log replication", 5, 1040],
    ["7", "Figure 7", 7, 562],
    ["8", "Figure 8", 5, 190],
  ]) {
    await page.keyboard.press(key);
    await expect(p.slider()).toHaveAttribute("aria-valuenow", String(time));
    await p.settled();
    await expect(p.playButton()).toHaveText("Play");
    await expect(page.locator(".member"), name).toHaveCount(members);
    await screenshot(page, `raftscope-${key}`);
  }
  await page.keyboard.press("?");
  const help = page.getByRole("dialog", { name: "Keys" });
  await expect(help).toBeVisible();
  for (const words of [
    "Figure 7 of the Raft paper",
    "restart the leader",
    "to the next election",
    "undo the last action",
  ]) {
    await expect(help).toContainText(words);
  }
});

test("a zoomed timeline follows the playhead", async ({ page, p }) => {
  await p.open();
  await choose(p, "CAS counter");
  await p.tab("Space-time", "History");
  await p.playTo(4000);
  const width = () =>
    bars(page, "succeeded")
      .last()
      .evaluate((bar) => bar.getBoundingClientRect().width);
  const shown = page.getByRole("group", { name: "Visible range" });
  const before = await width();
  await expect(shown).toContainText("the whole run");
  await shown.getByRole("button", { name: "Zoom in" }).click();
  await page.keyboard.press("z");
  await page.keyboard.press("z");
  await expect(shown).toContainText("500 ms of the run");
  await expect.poll(() => width(), "the bars are wider").toBeGreaterThan(2 * before);
  const isPlayheadVisible = async () => {
    await p.settled();
    const [line, head] = [await page.locator(".overview").boundingBox(), await p.slider().boundingBox()];
    return head.x >= line.x && head.x + head.width <= line.x + line.width;
  };
  await expect.poll(isPlayheadVisible, "the playhead is visible at the head").toBe(true);
  await screenshot(page, "timeline-part");
  await p.key("Home");
  await expect.poll(isPlayheadVisible, "the playhead is visible at the beginning").toBe(true);
  await expect(page.locator(".axis").first()).toContainText("0 s");
  for (let i = 0; i < 3; i++) await page.keyboard.press("Shift+Z");
  await expect(shown).toContainText("the whole run");
});
