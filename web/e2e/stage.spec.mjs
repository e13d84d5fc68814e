// The stage with all its menus, the space-time diagram and the inspector.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root, servePlayground } from "./browser.mjs";
import { audit, expect, screenshot, test } from "./fixtures.mjs";

const stageScenario = join(root, "web", "e2e", "stage.scenario");

async function playUntilLeader(p) {
  await p.playUntil(".diagram .member.leader:not(.isolated)", { speed: "1" });
  return p.leader();
}

/** Asserts that a member has a badge with a text. */
function expectBadge(p, id, text) {
  return expect(p.member(id).locator("title")).toContainText(text);
}

test("stage: kill, restart, pause, resume", async ({ page, p }) => {
  await p.open();
  const id = await playUntilLeader(p);
  const other = await p.follower();
  await p.pick(other, "More", "Kill the process");
  await expect(page.locator(`#member-${other}.down`)).not.toHaveCount(0);
  await p.pick(other, "Restart");
  await expect(page.locator(`#member-${other}.follower`)).not.toHaveCount(0);
  await p.pick(id, "More", "Pause");
  await expectBadge(p, id, "paused");
  const badge = page.locator(".diagram .f-note", { hasText: "paused" });
  await expect(badge).toHaveCount(1);
  await p.playUntil(`.diagram .member.leader:not(#member-${id})`, { speed: "1" });
  await screenshot(page, "stage-paused");
  await p.pick(id, "Resume");
  await expect(badge).toHaveCount(0);
});

test("stage: time out now, transfer leadership", async ({ page, p, servers }) => {
  await p.openFile(servers.add(await servePlayground(stageScenario)));
  await playUntilLeader(p);
  const id = await p.follower();
  await p.pick(id, "Time out now");
  // The candidacy lasts only a few milliseconds if the others can still reach their leader.
  await p.playUntil(`#member-${id}.candidate, #member-${id}.pre-candidate, #member-${id}.leader`, {
    speed: "1/50",
  });
  await playUntilLeader(p);
  const next = await p.follower();
  await p.pick(next, "More", "Transfer leadership to it");
  await p.playUntil(`#member-${next}.leader`, { speed: "1" });
  await expect(page.locator(`#member-${next} .f-crown`)).toHaveCount(1);
});

test("stage: clocks", async ({ p }) => {
  await p.open();
  await playUntilLeader(p);
  const id = await p.follower();
  await p.pick(id, "More", "Clock", "Monotonic clock 2 s ahead");
  await expectBadge(p, id, "clock +2 s");
  await p.pick(id, "More", "Clock", "Run at × 1.5");
  await expectBadge(p, id, "clock × 1.5");
  await p.pick(id, "More", "Clock", "Run at normal speed");
  await expectBadge(p, id, "clock +");
  await expect(p.member(id)).not.toHaveAccessibleName(/×/);
});

test("stage: disks", async ({ page, p, servers }) => {
  await p.openFile(servers.add(await servePlayground(stageScenario)));
  await playUntilLeader(p);
  const id = await p.follower();
  await p.pick(id, "More", "Disk", "Make it 20 times slower");
  await expectBadge(p, id, "slow");
  await p.pick(id, "More", "Disk", "Restore normal speed");
  await p.pick(id, "More", "Disk", "Fill it up");
  await expectBadge(p, id, "full");
  await screenshot(page, "stage-disk");
  await p.pick(id, "More", "Disk", "Repair");
  await p.pick(id, "More", "Disk", "Make the next fsync fail");
  await expectBadge(p, id, "sync");
  await p.pick(id, "More", "Disk", "Repair");
  await p.pick(id, "More", "Disk", "Lose the next fsync");
  await p.pick(id, "More", "Disk", "Flip a bit in the log");
  await p.pick(id, "More", "Disk", "Make a sector of the log unreadable");
  await expect(await p.eventLog()).toContainText(`unreadable in the log of S${id}`);
  await p.pick(id, "More", "Disk", "Wipe");
  await expect(p.member(id)).toHaveAccessibleName(/dead|down/);
  await screenshot(page, "stage-wiped");
});

test("stage: membership", async ({ page, p }) => {
  await p.open();
  await playUntilLeader(p);
  await p.changeCluster("Add S6 as a learner");
  await expect(page.locator("#member-6")).not.toHaveCount(0);
  await p.playUntil("#member-6.learner", { speed: "1" });
  await expect(page.locator(".membership")).toContainText("learners: S6");
  await p.pick(6, "More", "Membership", "Promote S6 to a voter");
  await p.playUntil("#member-6.voter", { speed: "1" });
  await p.changeCluster("Add S7 as a voter");
  await expect(page.locator("#member-7")).not.toHaveCount(0);
  await screenshot(page, "stage-joint");
  await p.playUntil("#member-7.voter", { speed: "1" });
  const removed = await p.follower();
  await p.pick(removed, "More", "Membership", `Remove S${removed}`);
  await p.playUntil(`#member-${removed}.outsider`, { speed: "1" });
  await p.pick(removed, "More", "Kill the process");
  await page
    .locator(".removed-members")
    .getByRole("button", { name: `S${removed}` })
    .click();
  await p.menu("Restart");
  await expect(page.locator(`#member-${removed}.outsider`)).not.toHaveCount(0);
  await screenshot(page, "stage-members");
});

test("stage: dragging between members creates one-way and two-way partitions", async ({ page, p }) => {
  await p.open();
  await playUntilLeader(p);
  const drag = async (from, to) => {
    const [a, b] = [await p.member(from).boundingBox(), await p.member(to).boundingBox()];
    await page.mouse.move(a.x + a.width / 2, a.y + a.height / 2);
    await page.mouse.down();
    await page.mouse.move((a.x + b.x) / 2, (a.y + b.y) / 2, { steps: 4 });
    await expect(page.locator(".drag-line")).not.toHaveCount(0);
    await page.mouse.move(b.x + b.width / 2, b.y + b.height / 2, { steps: 4 });
    await expect(page.locator(".drag-end")).toBeVisible();
    await page.mouse.up();
    await expect(page.locator(".drag-line")).toHaveCount(0);
  };
  await drag(2, 4);
  await p.menu("One-way partition S2 → S4");
  await expect(page.locator(".one-way")).not.toHaveCount(0);
  await expect(page.locator(".partition-label")).toContainText("S2 → S4");
  await drag(1, 3);
  await p.menu("Partition S1 – S3");
  await expect(page.locator(".blocked-link")).toHaveCount(2);
  await screenshot(page, "stage-partitions");
  await drag(4, 2);
  await p.menu("Heal link S4 – S2");
  await expect(page.locator(".one-way")).toHaveCount(0);
});

test("stage: links without a drag", async ({ page, p }) => {
  await p.open();
  await playUntilLeader(p);
  await p.pick(1, "More", "Links", "Link to S3", "Delay messages by 100 to 200 ms");
  await expect(page.locator(".link-state", { hasText: "100ms..200ms" })).toBeVisible();
  await p.pick(2, "More", "Links", "Link to S4", "Flap every 500 ms");
  await expect(page.locator(".link-state", { hasText: "500ms" })).toBeVisible();
  await p.pick(2, "More", "Links", "Link to S5", "Drop half of the messages");
  await expect(page.locator(".link-state", { hasText: "50%" })).toBeVisible();
  await screenshot(page, "stage-links");
  await p.pick(1, "More", "Links", "Link to S3", "Reset this link");
  await expect(page.locator(".link-state", { hasText: "100ms..200ms" })).toHaveCount(0);
  await p.pick(3, "More", "Links", "Make it a bridge");
  await expect(page.locator(".blocked-link, .f-partition")).not.toHaveCount(0);
  await p.changeCluster("Heal all partitions");
  await expect(page.locator(".partition-label")).toHaveCount(0);
});

/** Steps until an AppendEntries message is in flight, and returns its ID. */
async function stepUntilInFlight(p) {
  const { page } = p;
  await playUntilLeader(p);
  for (let i = 0; i < 60; i++) {
    const found = page.locator(".diagram .f-message.heartbeat, .diagram .f-message.entries").first();
    if (await found.count()) return Number(await found.getAttribute("data-id"));
    await p.press("ArrowRight");
  }
  throw new Error("no message is in flight");
}

/** Opens a message by a press on its glyph. */
async function openMessage(page, id) {
  await page.locator(`.f-message[data-id="${id}"] .f-hit`).click({ force: true });
  await expect(page.locator(".menu .fields")).toBeVisible();
}

test("stage: a message is inspected and dropped", async ({ page, p }) => {
  await p.open();
  const id = await stepUntilInFlight(p);
  await openMessage(page, id);
  await expect(page.locator(".menu .fields")).toContainText("term");
  await screenshot(page, "stage-message");
  await p.menu("Drop");
  await expect(page.locator(`.f-message[data-id="${id}"]`)).toHaveCount(0);
});

test("stage: a message is duplicated, delayed, delivered", async ({ page, p }) => {
  await p.open();
  const id = await stepUntilInFlight(p);
  const before = await page.locator(".f-message").count();
  await openMessage(page, id);
  await p.menu("Duplicate");
  await expect(page.locator(".f-message")).toHaveCount(before + 1);
  await openMessage(page, id);
  await p.menu("Delay", "By 1 s");
  await openMessage(page, id);
  await expect(page.locator(".menu .fields")).toContainText("arrives");
  await expect(page.locator(".menu .fields")).toContainText(/in (9\d\d(\.\d)? ms|1(\.0\d)? s)/);
  await p.menu("Deliver now");
  await p.press("ArrowRight", 2);
  await expect(page.locator(`.f-message[data-id="${id}"]`)).toHaveCount(0);
});

test("stage: a press on a moving message pauses and opens its menu", async ({ page, p }) => {
  await p.open();
  const id = await stepUntilInFlight(p);
  await p.speed("1/10"); // faster messages are only dots
  await p.play();
  await openMessage(page, id);
  await expect(p.playButton()).toHaveText("Play");
});

test("stage: messages in flight as a list, by keyboard", async ({ page, p }) => {
  await p.open();
  await stepUntilInFlight(p);
  await p.tab("Space-time", "Messages");
  const first = page.getByRole("list", { name: "Messages in flight" }).getByRole("button").first();
  await expect(first).toContainText("→");
  await first.focus();
  await page.keyboard.press("Enter");
  await expect(page.getByRole("menu")).toBeVisible();
  await audit(page, "a message's menu");
  await screenshot(page, "stage-flight");
  await page.keyboard.press("Escape");
  await expect(page.locator(".menu")).toHaveCount(0);
  await expect(first).toBeFocused();
});

test("stage: menus by keyboard", async ({ page, p }) => {
  await p.open();
  await playUntilLeader(p);
  const id = await p.follower();
  await p.member(id).focus();
  await page.keyboard.press("Enter");
  const focused = page.locator(".menu :focus");
  await page.keyboard.press("m");
  await page.keyboard.press("ArrowRight");
  await page.keyboard.press("d");
  await expect(focused).toHaveText("Disk");
  await page.keyboard.press("ArrowRight");
  await expect(focused).toHaveText("Fill it up");
  await page.keyboard.press("Escape");
  await page.keyboard.press("c");
  await expect(focused).toHaveText("Clock");
  await page.keyboard.press("Escape");
  await page.keyboard.press("Escape");
  await expect(page.locator(".menu")).toHaveCount(0);
  await expect(page.locator(`#member-${id}`)).toBeFocused();
});

test("stage: clients, watches and reads", async ({ page, p, servers }) => {
  await p.openFile(servers.add(await servePlayground(stageScenario)));
  await playUntilLeader(p);
  await p.playUntil(".client.waiting", { speed: "1/20" });
  await page
    .locator(".client .f-client")
    .first()
    .click({ position: { x: 4, y: 12 } });
  await expect(page.locator(".menu-head")).toContainText("client A");
  await page.keyboard.press("Escape");
  await p.tab("Members", "Cluster and clients");
  await page.getByRole("button", { name: "A", exact: true }).click();
  await expect(page.locator(".menu-head")).toContainText("client A");
  await p.menu("Pause for 5 s");
  await expect(page.locator(".client.paused")).not.toHaveCount(0);
  await expect(page.locator(".watch-line")).not.toHaveCount(0);
  await p.tab("Store", "Watchers");
  await expect(page.locator(".store-panel")).toContainText("W");
  await screenshot(page, "stage-clients");
});

test("stage: send commands here, inspect", async ({ page, p }) => {
  await p.open();
  await playUntilLeader(p);
  const id = await p.follower();
  await p.pick(id, "Send commands here");
  await expect(page.locator("#command")).toBeFocused();
  await p.pick(id, "Inspect");
  await expect(page.locator(".raft-state")).toContainText("currentTerm");
  await expect(page.getByLabel("Inspected member")).toHaveValue(String(id));
});

test("inspector: Figure 2's variables, with what changed", async ({ page, p }) => {
  await p.open();
  const id = await playUntilLeader(p);
  await p.pick(id, "Inspect");
  for (const name of [
    "currentTerm",
    "votedFor",
    "log",
    "commitIndex",
    "lastApplied",
    "nextIndex",
    "matchIndex",
  ]) {
    await expect(page.locator(".raft-state")).toContainText(name);
  }
  await page.evaluate(() => document.activeElement.blur());
  const changed = page.locator(".raft-state .tag");
  for (let i = 0; i < 40; i++) {
    await p.press("ArrowRight");
    if ((await changed.count()) > 0) break;
  }
  await expect(changed).not.toHaveCount(0);
  await screenshot(page, "inspector-state");
});

test("inspector: the disk, and what is only in the page cache", async ({ page, p, servers }) => {
  await p.openFile(servers.add(await servePlayground(stageScenario)));
  const id = await playUntilLeader(p);
  await p.pick(id, "Inspect");
  await p.tab("Members", "Disk");
  await expect(page.locator(".file").first()).toBeVisible();
  await expect(page.locator(".disk")).toContainText("on disk");
  await expect(page.locator(".sectors").first()).toHaveAttribute("aria-label", /^\d+ sectors?: \d+ durable/);
  await expect(page.locator(".file li"), "no records").not.toHaveCount(0);
  await screenshot(page, "inspector-disk");
});

test("inspector: the store at any revision", async ({ page, p, servers }) => {
  await p.openFile(servers.add(await servePlayground(stageScenario)));
  await playUntilLeader(p);
  await p.panel("Store");
  await p.speed("1");
  await p.play();
  await p.runUntil(() => Number(document.querySelector(".revision input")?.max) > 8);
  await p.pause();
  const slider = page.getByRole("slider", { name: "Revision" });
  await slider.fill("4");
  await expect(page.locator(".revision", { hasText: "revision 4 of" })).toBeVisible();
  await screenshot(page, "inspector-store");
  await page.getByRole("button", { name: "Newest" }).click();
  await expect(page.locator(".revision.in-past")).toHaveCount(0);
});

test("inspector: leases", async ({ page, p }) => {
  await p.open();
  await playUntilLeader(p);
  await p.speed("1/2");
  await p.send(await p.leader(), "lease grant 60 --id=1f");
  await p.send(await p.leader(), "put mine 1 --lease=1f");
  await p.pause();
  await p.tab("Store", "Leases");
  await expect(page.locator(".store-panel tbody")).toContainText("1f");
  await expect(page.locator(".store-panel tbody")).toContainText("of 60 s");
  await screenshot(page, "inspector-leases");
});

test("space-time: the same run with time downwards", async ({ page, p }) => {
  await p.open();
  await playUntilLeader(p);
  await p.tab("Space-time", "Diagram");
  await expect(page.locator(".arrow")).not.toHaveCount(0);
  await p.settled();
  // Arrows overlap, so find one whose center is not covered.
  const seen = await page.locator(".arrow .hit-area").evaluateAll((arrows) =>
    arrows.findLastIndex((arrow) => {
      const { x, y, width, height } = arrow.getBoundingClientRect();
      return arrow.parentElement.contains(document.elementFromPoint(x + width / 2, y + height / 2));
    }),
  );
  await page.locator(".arrow .hit-area").nth(seen).click({ force: true });
  await expect(page.getByRole("menu")).toBeVisible();
  await page.keyboard.press("Escape");
  await page.getByLabel("Time window").selectOption({ label: "500 ms" });
  await p.settled();
  await expect(page.locator(".point-mark.election")).not.toHaveCount(0);
  await screenshot(page, "space-time");
  await p.pick(await p.follower(), "Crash");
  await expect(page.locator(".track-head.down")).not.toHaveCount(0);
  await expect(page.locator(".point-mark.fault")).not.toHaveCount(0);
});

test("space-time: faults are drawn as spans, and the list offers the same menus", async ({ page, p }) => {
  await p.open();
  await playUntilLeader(p);
  await p.tab("Space-time", "Diagram");
  await page.getByLabel("Time window").selectOption({ label: "1 s" });
  const [paused, isolated] = await page
    .locator(".member.follower")
    .evaluateAll((list) => list.map((e) => Number(e.id.slice(7))));
  await p.pick(paused, "More", "Pause");
  await p.pick(isolated, "Isolate");
  await p.playUntil(".fault-span text", { text: `S${paused} paused` });
  await expect(page.locator(".fault-span title").filter({ hasText: `partition S${isolated}` })).toHaveCount(
    1,
  );
  await screenshot(page, "space-time-faults");
  await p.tab("Space-time", "Messages");
  const past = page.getByRole("list", { name: "Past events, newest first" });
  await past.getByRole("button", { name: "heartbeat" }).first().focus();
  await page.keyboard.press("Enter");
  await expect(page.getByRole("menuitem", { name: "Go to when it was sent" })).toBeVisible();
  await page.keyboard.press("Escape");
  await past.getByRole("button", { name: `S${paused} is paused` }).focus();
  const before = await p.time();
  await p.key("Enter");
  await expect.poll(() => p.time(), "a mark leads to its moment").toBeLessThan(before);
  await audit(page, "space-time with its list", "#drawer");
});

for (const view of ["Cluster", "Space-time"]) {
  test(`${view}: scrubbing shows exactly what playing showed`, async ({ page, p }) => {
    await p.open();
    if (view === "Space-time") await p.panel(view);
    for (const speed of ["1/2", "1/20", "1/2", "1/100", "1"]) {
      await p.speed(speed);
      await p.play();
      await p.runFrames(24);
      await p.pause();
      const [moment, drawn] = [await p.position(), await p.stageMarkup()];
      await page.evaluate(() => document.activeElement.blur());
      await p.press("Home");
      await p.press("End");
      await expect(p.events()).toHaveAttribute("data-moment", moment);
      await expect.poll(() => p.stageMarkup()).toBe(drawn);
    }
  });
}

/** Clicks a download item in the main menu and returns the file's contents. */
async function downloadFromMenu(p, item) {
  const download = p.page.waitForEvent("download");
  await p.mainMenu(item);
  return readFileSync(await (await download).path());
}

for (const colorScheme of ["light", "dark"]) {
  test(`export: the picture as SVG and PNG, ${colorScheme}`, async ({ page, p }) => {
    await page.emulateMedia({ colorScheme });
    await p.open();
    await stepUntilInFlight(p);
    const svg = (await downloadFromMenu(p, "Save the diagram as SVG")).toString();
    expect(svg).not.toMatch(/class=|style=|var\(|<script|href/);
    expect(svg).toContain('xmlns="http://www.w3.org/2000/svg"');
    expect(svg).toContain(">term 1<");
    const shot = await downloadFromMenu(p, "Save the diagram as PNG");
    const size = await page.locator(".diagram").evaluate((e) => [e.clientWidth, e.clientHeight]);
    expect([shot.readUInt32BE(16), shot.readUInt32BE(20)]).toEqual(size.map((n) => 2 * n));
    writeFileSync(test.info().outputPath(`export-${colorScheme}.png`), shot);
    writeFileSync(test.info().outputPath(`export-${colorScheme}.svg`), svg);
  });
}

test("all text is readable with nine members", async ({ page, p }) => {
  await p.open();
  await playUntilLeader(p);
  for (let i = 6; i <= 9; i++) {
    await p.changeCluster(`Add S${i} as a voter`);
    await p.playUntil(`#member-${i}.voter`, { speed: "1" });
  }
  await p.closePanel();
  await expectReadable(page);
  await screenshot(page, "stage-nine");
  await p.tab("Space-time", "Diagram");
  await p.settled();
  await expectReadable(page);
  await screenshot(page, "space-time-nine");
});

/** Asserts that no text on the stage is smaller than 11 pixels or clipped. */
async function expectReadable(page) {
  const unreadable = () =>
    page
      .locator(".diagram, .space-time")
      .last()
      .evaluate((svg) => {
        const frame = svg.getBoundingClientRect();
        const texts = [...svg.querySelectorAll("text")].filter((t) => t.textContent.trim() !== "");
        if (texts.length === 0) return ["the figure has no text"];
        return texts
          .filter((t) => {
            const box = t.getBoundingClientRect();
            const inside =
              box.left >= frame.left - 1 && box.right <= frame.right + 1 && box.bottom <= frame.bottom + 1;
            return Number.parseFloat(getComputedStyle(t).fontSize) < 11 || !inside;
          })
          .map((t) => t.textContent);
      });
  await expect.poll(unreadable).toEqual([]);
}

test("stage: axe finds nothing, light and dark", async ({ page, p }) => {
  await p.open();
  await playUntilLeader(p);
  for (const colorScheme of ["light", "dark"]) {
    await page.emulateMedia({ colorScheme });
    await p.member(2).click();
    await p.menu("More", "Disk");
    await audit(page, `a menu in a menu, ${colorScheme}`);
    await page.keyboard.press("Escape");
    await page.keyboard.press("Escape");
    await page.keyboard.press("Escape");
    await p.tab("Space-time", "Diagram");
    await p.settled();
    await screenshot(page, `space-time-${colorScheme}`);
    await p.closePanel();
  }
});

/** Counts the overlaps among members, clients and the logs. */
async function countOverlaps(page) {
  return page.evaluate(() => {
    const boxes = [...document.querySelectorAll(".f-track, .f-client, .log-table")].map((e) => ({
      round: e.matches("circle"),
      ...e.getBoundingClientRect().toJSON(),
    }));
    const meet = (a, b) => {
      if (a.round && b.round) return Math.hypot(a.x - b.x, a.y - b.y) < a.width;
      return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
    };
    return boxes.flatMap((a, i) => boxes.slice(i + 1).filter((b) => meet(a, b))).length;
  });
}

for (const [width, height] of [
  [1440, 900],
  [1024, 620],
  [390, 844],
]) {
  test(`nothing covers anything on the stage, ${width} × ${height}`, async ({ page, p }) => {
    await page.setViewportSize({ width, height });
    await p.open();
    for (const members of [1, 3, 5, 7, 9]) {
      await p.panel("Scenario");
      await page
        .getByRole("textbox", { name: "Scenario" })
        .fill(
          `castaway 1\nmembers ${members}\nseed 7\nclient A B mixed k keys 3 think 20ms..80ms\nrun 10s\n`,
        );
      await page.getByRole("button", { name: "Apply" }).click();
      await p.closePanel();
      await expect(page.locator(".diagram .member")).toHaveCount(members);
      await p.playUntil(".member.leader", { speed: "1/5" });
      await p.playUntil(".log-table .logs-entry", { speed: "1/5" });
      await screenshot(page, `stage-${members}-of-${width}`);
      await expect(page.locator(".f-track")).toHaveCount(members);
      await expect(page.locator(".f-client")).not.toHaveCount(0);
      await expect.poll(() => countOverlaps(page), `${members} members`).toBe(0);
    }
  });
}

test("menu prompts accept custom values and report invalid ones", async ({ page, p }) => {
  await p.open();
  await p.member(2).click();
  await p.menu("More", "Clock", "Monotonic clock by …");
  await page.getByRole("textbox", { name: "Monotonic clock by" }).fill("+1234ms");
  await page.keyboard.press("Enter");
  await expectBadge(p, 2, "clock +1.2 s");
  await p.member(2).click();
  await p.menu("More", "Disk", "Leave free …");
  await page.getByRole("textbox", { name: "Leave free" }).fill("much");
  await page.getByRole("button", { name: "Apply" }).click();
  await expect(page.locator(".status-line.problem")).toBeVisible();
});
