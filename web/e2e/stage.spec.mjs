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
  return expect(p.member(id).and(p.page.getByLabel(text))).toBeVisible();
}

test("stage: kill, restart, pause, resume", async ({ page, p }) => {
  await p.open();
  const id = await playUntilLeader(p);
  const other = await p.follower();
  await p.pick(other, "Kill the process");
  await expect(page.locator(`#member-${other}.down`)).not.toHaveCount(0);
  await p.pick(other, "Restart");
  await expect(page.locator(`#member-${other}.follower`)).not.toHaveCount(0);
  await p.pick(id, "Pause");
  await expectBadge(p, id, "paused");
  await expect(page.locator(`#member-${id} .paused-mark`)).not.toHaveCount(0);
  await p.playUntil(`.diagram .member.leader:not(#member-${id})`, { speed: "1" });
  await screenshot(page, "stage-paused");
  await p.pick(id, "Resume");
  await expect(page.locator(`#member-${id} .paused-mark`)).toHaveCount(0);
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
  await p.pick(next, "Transfer leadership to it");
  await p.playUntil(`#member-${next}.leader`, { speed: "1" });
  await expect(page.locator(`#member-${next} .crown`)).toHaveCount(1);
});

test("stage: clocks", async ({ p }) => {
  await p.open();
  await playUntilLeader(p);
  const id = await p.follower();
  await p.pick(id, "Clock", "Monotonic clock 2 s ahead");
  await expectBadge(p, id, "clock +2 s");
  await p.pick(id, "Clock", "Run at × 1.5");
  await expectBadge(p, id, "clock × 1.5");
  await p.pick(id, "Clock", "Run at normal speed");
  await expectBadge(p, id, "clock +");
  await expect(p.member(id)).not.toHaveAccessibleName(/×/);
});

test("stage: disks", async ({ page, p, servers }) => {
  await p.openFile(servers.add(await servePlayground(stageScenario)));
  await playUntilLeader(p);
  const id = await p.follower();
  await p.pick(id, "Disk", "Make it 20 times slower");
  await expectBadge(p, id, "slow");
  await p.pick(id, "Disk", "Restore normal speed");
  await p.pick(id, "Disk", "Fill it up");
  await expectBadge(p, id, "full");
  await screenshot(page, "stage-disk");
  await p.pick(id, "Disk", "Repair");
  await p.pick(id, "Disk", "Make the next fsync fail");
  await expectBadge(p, id, "sync");
  await p.pick(id, "Disk", "Repair");
  await p.pick(id, "Disk", "Lose the next fsync");
  await p.pick(id, "Disk", "Flip a bit in the log");
  await p.pick(id, "Disk", "Make a sector of the log unreadable");
  await expect(p.eventLog()).toContainText(`unreadable in the log of S${id}`);
  await p.pick(id, "Disk", "Wipe");
  await expect(p.member(id)).toHaveAccessibleName(/dead|down|crashed/);
  await screenshot(page, "stage-wiped");
});

test("stage: membership", async ({ page, p }) => {
  await p.open();
  await playUntilLeader(p);
  await page.getByRole("button", { name: "Change cluster" }).click();
  await p.menu("Add S6 as a learner");
  await expect(page.locator("#member-6")).not.toHaveCount(0);
  await p.playUntil("#member-6.learner", { speed: "1" });
  await expect(page.locator(".membership")).toContainText("learners: S6");
  await p.pick(6, "Membership", "Promote S6 to a voter");
  await p.playUntil("#member-6.voter", { speed: "1" });
  await page.getByRole("button", { name: "Change cluster" }).click();
  await p.menu("Add S7 as a voter");
  await expect(page.locator("#member-7")).not.toHaveCount(0);
  await screenshot(page, "stage-joint");
  await p.playUntil("#member-7.voter", { speed: "1" });
  const removed = await p.follower();
  await p.pick(removed, "Membership", `Remove S${removed}`);
  await p.playUntil(`#member-${removed}.outsider`, { speed: "1" });
  await p.pick(removed, "Kill the process");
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
  await expect(page.locator(".partition-bar")).toContainText("S2 → S4");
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
  await p.pick(1, "Links", "Link to S3", "Delay messages by 100 to 200 ms");
  await expect(page.locator(".link-state", { hasText: "100ms..200ms" })).toBeVisible();
  await p.pick(2, "Links", "Link to S4", "Flap every 500 ms");
  await expect(page.locator(".link-state", { hasText: "500ms" })).toBeVisible();
  await p.pick(2, "Links", "Link to S5", "Drop half of the messages");
  await expect(page.locator(".link-state", { hasText: "50%" })).toBeVisible();
  await screenshot(page, "stage-links");
  await p.pick(1, "Links", "Link to S3", "Reset this link");
  await expect(page.locator(".link-state", { hasText: "100ms..200ms" })).toHaveCount(0);
  await p.pick(3, "Links", "Make it a bridge");
  await expect(page.locator(".blocked-link, .partition-boundary")).not.toHaveCount(0);
  await page.getByRole("button", { name: "Change cluster" }).click();
  await p.menu("Heal all partitions");
  await expect(page.locator(".partition-bar")).toHaveCount(0);
});

/** Steps until an AppendEntries message is in flight, and returns its ID. */
async function stepUntilInFlight(p) {
  const { page } = p;
  await playUntilLeader(p);
  for (let i = 0; i < 60; i++) {
    const found = page.locator(".diagram .message.heartbeat, .diagram .message.entries").first();
    if (await found.count()) return Number(await found.getAttribute("data-id"));
    await p.press("ArrowRight");
  }
  throw new Error("no message is in flight");
}

/** Opens a message by a press on its glyph. */
async function openMessage(page, id) {
  await page.locator(`.message[data-id="${id}"] .hit-area`).click({ force: true });
  await expect(page.locator(".menu .fields")).toBeVisible();
}

test("stage: a message is inspected and dropped", async ({ page, p }) => {
  await p.open();
  const id = await stepUntilInFlight(p);
  await openMessage(page, id);
  await expect(page.locator(".menu .fields")).toContainText("term");
  await screenshot(page, "stage-message");
  await p.menu("Drop");
  await expect(page.locator(`.message[data-id="${id}"]`)).toHaveCount(0);
});

test("stage: a message is duplicated, delayed, delivered", async ({ page, p }) => {
  await p.open();
  const id = await stepUntilInFlight(p);
  const before = await page.locator(".message").count();
  await openMessage(page, id);
  await p.menu("Duplicate");
  await expect(page.locator(".message")).toHaveCount(before + 1);
  await openMessage(page, id);
  await p.menu("Delay", "By 1 s");
  await openMessage(page, id);
  await expect(page.locator(".menu .fields")).toContainText("arrives");
  await expect(page.locator(".menu .fields")).toContainText(/in (9\d\d(\.\d)? ms|1(\.0\d)? s)/);
  await p.menu("Deliver now");
  await p.press("ArrowRight", 2);
  await expect(page.locator(`.message[data-id="${id}"]`)).toHaveCount(0);
});

test("stage: messages in flight as a list, by keyboard", async ({ page, p }) => {
  await p.open();
  await stepUntilInFlight(p);
  await page.getByRole("button", { name: "in flight" }).focus();
  await page.keyboard.press("Enter");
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
  await page.keyboard.press("d");
  await expect(focused).toHaveText("Disk");
  await page.keyboard.press("ArrowRight");
  await expect(focused).toHaveText("Fill it up");
  await page.keyboard.press("Escape");
  await page.keyboard.press("c");
  await page.keyboard.press("Escape");
  await expect(page.locator(".menu")).toHaveCount(0);
  await expect(page.locator(`#member-${id}`)).toBeFocused();
});

test("stage: clients, watches and reads", async ({ page, p, servers }) => {
  await p.openFile(servers.add(await servePlayground(stageScenario)));
  await playUntilLeader(p);
  await p.playUntil(".client.pending", { speed: "1/20" });
  await page.locator(".client", { hasText: "A" }).click();
  await expect(page.locator(".menu-head")).toContainText("client A");
  await p.menu("Pause for 5 s");
  await expect(page.locator(".client.paused")).not.toHaveCount(0);
  await expect(page.locator(".watch-line")).not.toHaveCount(0);
  await page.getByRole("tab", { name: "Watchers" }).click();
  await expect(page.locator(".store")).toContainText("W");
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
  await page.getByRole("tab", { name: "Disk" }).click();
  await expect(page.locator(".file").first()).toBeVisible();
  await expect(page.locator(".disk")).toContainText("on disk");
  await expect(page.locator(".sectors").first()).toHaveAttribute("aria-label", /^\d+ sectors?: \d+ durable/);
  await expect(page.locator(".file li"), "no records").not.toHaveCount(0);
  await screenshot(page, "inspector-disk");
});

test("inspector: the store at any revision", async ({ page, p, servers }) => {
  await p.openFile(servers.add(await servePlayground(stageScenario)));
  await playUntilLeader(p);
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
  await page.getByRole("tab", { name: "Leases" }).click();
  await expect(page.locator(".store tbody")).toContainText("1f");
  await expect(page.locator(".store tbody")).toContainText("of 60 s");
  await screenshot(page, "inspector-leases");
});

test("space-time: the same run with time downwards", async ({ page, p }) => {
  await p.open();
  await playUntilLeader(p);
  await page.getByRole("tab", { name: "Space-time" }).click();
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
  await page.getByRole("button", { name: "Show more" }).click();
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
  await page.getByRole("tab", { name: "Space-time" }).click();
  await page.getByLabel("Time window").selectOption({ label: "1 s" });
  const [paused, isolated] = await page
    .locator(".member.follower")
    .evaluateAll((list) => list.map((e) => Number(e.id.slice(7))));
  await p.pick(paused, "Pause");
  await p.pick(isolated, "Isolate");
  await p.playUntil(".fault-span text", { text: `S${paused} paused` });
  await expect(page.locator(".fault-span title").filter({ hasText: `partition S${isolated}` })).toHaveCount(
    1,
  );
  await screenshot(page, "space-time-faults");
  await page.getByRole("button", { name: "in flight" }).focus();
  await page.keyboard.press("Enter");
  const past = page.getByRole("list", { name: "Past events, newest first" });
  await past.getByRole("button", { name: "heartbeat" }).first().focus();
  await page.keyboard.press("Enter");
  await expect(page.getByRole("menuitem", { name: "Go to when it was sent" })).toBeVisible();
  await page.keyboard.press("Escape");
  await past.getByRole("button", { name: `S${paused} is paused` }).focus();
  const before = await p.time();
  await p.key("Enter");
  await expect.poll(() => p.time(), "a mark leads to its moment").toBeLessThan(before);
  await audit(page, "space-time with its list", ".main");
});

for (const view of ["Cluster", "Space-time"]) {
  test(`${view}: scrubbing shows exactly what playing showed`, async ({ page, p }) => {
    await p.open();
    await page.getByRole("tab", { name: view }).click();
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
async function downloadFromMenu(page, item) {
  await page.getByRole("button", { name: "Main menu" }).click();
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: item }).click();
  return readFileSync(await (await download).path());
}

for (const colorScheme of ["light", "dark"]) {
  test(`export: the picture as SVG and PNG, ${colorScheme}`, async ({ page, p }) => {
    await page.emulateMedia({ colorScheme });
    await p.open();
    await stepUntilInFlight(p);
    const svg = (await downloadFromMenu(page, "Save the diagram as SVG")).toString();
    expect(svg).not.toMatch(/class=|style=|var\(|<script|href/);
    expect(svg).toContain('xmlns="http://www.w3.org/2000/svg"');
    expect(svg).toContain(">leader ");
    const shot = await downloadFromMenu(page, "Save the diagram as PNG");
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
    await page.getByRole("button", { name: "Change cluster" }).click();
    await p.menu(`Add S${i} as a voter`);
    await p.playUntil(`#member-${i}.voter`, { speed: "1" });
  }
  await expectReadable(page);
  await screenshot(page, "stage-nine");
  await page.getByRole("tab", { name: "Space-time" }).click();
  await p.settled();
  await expectReadable(page);
  await screenshot(page, "space-time-nine");
});

/** Asserts that no text on the stage is smaller than 11 pixels or clipped. */
async function expectReadable(page) {
  const unreadable = () =>
    page.locator(".diagram").evaluate((svg) => {
      const frame = svg.getBoundingClientRect();
      return [...svg.querySelectorAll("text")]
        .filter((t) => t.textContent.trim() !== "")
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
    await p.menu("Disk");
    await audit(page, `a menu in a menu, ${colorScheme}`);
    await page.keyboard.press("Escape");
    await page.keyboard.press("Escape");
    await page.getByRole("tab", { name: "Space-time" }).click();
    await p.settled();
    await screenshot(page, `space-time-${colorScheme}`);
    await page.getByRole("tab", { name: "Cluster" }).click();
    await page.getByRole("button", { name: "Full legend" }).click();
    await audit(page, `full legend, ${colorScheme}`);
    await screenshot(page, `stage-legend-${colorScheme}`);
    await page.getByRole("button", { name: "Full legend" }).click();
  }
});

/** Counts the overlaps among members and log strips. */
async function countOverlaps(page) {
  return page.evaluate(() => {
    const boxes = [
      ...[...document.querySelectorAll(".member .hit-area")].map((e) => ({ e, round: true })),
      ...[...document.querySelectorAll(".log-strip")].map((e) => ({ e, round: false })),
    ].map(({ e, round }) => ({ round, ...e.getBoundingClientRect().toJSON() }));
    const middle = (b) => ({ x: (b.left + b.right) / 2, y: (b.top + b.bottom) / 2 });
    const clamp = (v, low, high) => Math.max(low, Math.min(v, high));
    const meet = (a, b) => {
      if (a.round && b.round) {
        const [p, q] = [middle(a), middle(b)];
        return Math.hypot(p.x - q.x, p.y - q.y) < (a.width + b.width) / 2;
      }
      if (b.round) return meet(b, a);
      if (!a.round) return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
      const p = middle(a);
      const q = { x: clamp(p.x, b.left, b.right), y: clamp(p.y, b.top, b.bottom) };
      return Math.hypot(p.x - q.x, p.y - q.y) < a.width / 2;
    };
    return boxes.flatMap((a, i) => boxes.slice(i + 1).filter((b) => b.width > 0 && meet(a, b))).length;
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
      await page.getByRole("tab", { name: "Scenario" }).click();
      await page
        .getByRole("textbox", { name: "Scenario" })
        .fill(
          `castaway 1\nmembers ${members}\nseed 7\nclient A B mixed k keys 3 think 20ms..80ms\nrun 10s\n`,
        );
      await page.getByRole("button", { name: "Apply" }).click();
      await page.getByRole("tab", { name: "Cluster" }).click();
      await expect(page.locator(".diagram .member")).toHaveCount(members);
      await p.playUntil(".member.leader", { speed: "1/5" });
      await p.playUntil(".log-strip .entry", { speed: "1/5" });
      await screenshot(page, `stage-${members}-of-${width}`);
      await expect.poll(() => countOverlaps(page), `${members} members`).toBe(0);
    }
  });
}

test("menu prompts accept custom values and report invalid ones", async ({ page, p }) => {
  await p.open();
  await p.member(2).click();
  await p.menu("Clock", "Monotonic clock by …");
  await page.getByRole("textbox", { name: "Monotonic clock by" }).fill("+1234ms");
  await page.keyboard.press("Enter");
  await expectBadge(p, 2, "clock +1.2 s");
  await p.member(2).click();
  await p.menu("Disk", "Leave free …");
  await page.getByRole("textbox", { name: "Leave free" }).fill("much");
  await page.getByRole("button", { name: "Apply" }).click();
  await expect(page.locator(".status-line.problem")).toBeVisible();
});
