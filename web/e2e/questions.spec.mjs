// The questions in the lab. articles.spec.mjs tests their own pages.
import { audit, expect, main, sweep, test } from "./fixtures.mjs";

const title = (page) => page.getByRole("heading", { level: 1 });

test("the lab plays a question, and then hands over", main, async ({ page, p, other }) => {
  await p.open("lab.html#q=failover");
  await expect(title(page)).toHaveText("What happens when the leader crashes?");
  await expect(page.locator(".answer")).toHaveCount(0);
  await p.rest();
  await expect(page.locator(".answer")).toContainText("no committed write is lost");
  expect(await p.share()).toMatch(/\/lab\.html#q=failover&at=/);

  // A changed run survives a reload, and is shared as a run of the lab.
  await p.client("Bob", "Write tacos");
  const changed = await p.summary();
  await page.reload();
  await expect.poll(() => p.summary()).toEqual(changed);
  const link = await p.share();
  expect(link).toMatch(/\/lab\.html#s=/);
  await other.open(link);
  await expect.poll(() => other.summary()).toEqual(changed);

  await p.choose("Start over");
  await page.reload();
  await expect(title(page)).toHaveText("The lab");
});

test("a changed question survives a reload after its address is entered again", async ({ page, p }) => {
  await p.open("lab.html#q=failover");
  await p.rest();
  await p.client("Bob", "Write tacos");
  const changed = await p.summary();
  await p.open(page.url());
  expect(await p.summary()).toEqual(changed);
  await page.reload();
  await expect.poll(() => p.summary()).toEqual(changed);
});

test("the menu plays a question, and its address leads back to it", async ({ page, p }) => {
  await p.open();
  await p.useTool("Questions");
  await audit(page, "the questions", ".menu");
  await p.key("Escape");
  await p.ask("Can a returning member depose the leader?");
  await expect(page).toHaveURL(/lab\.html#q=returning$/);
  await expect(p.story()).toContainText("and steps down");
  await p.move("Use etcd’s settings");
  await expect(p.story()).toContainText("follows S1 in term 1");

  await page.goto("lab.html#q=compacted");
  await expect(p.button("Enlarge the cluster")).toBeVisible();
  await page.goto("lab.html#q=no-such-question");
  await expect(p.notice()).toContainText("There is no question “no-such-question”");
});

test("each question is answered within 20 seconds of the page's clock", sweep, async ({ page, p }) => {
  await page.setViewportSize({ width: 390, height: 664 });
  await p.open();
  await p.useTool("Questions");
  const links = page.locator(".menu .groups a");
  await expect(links).toHaveCount(20);
  p.frameTime = 50;
  for (let i = 0; i < 20; i++) {
    const question = (await links.nth(i).textContent()).trim();
    await p.press(links.nth(i));
    await expect(page.locator(".step.future").first()).toBeVisible();
    await test.step(question, () =>
      p.runUntil(() => document.querySelector(".answer"), null, { maxFrames: 400 }),
    );
    await expect(p.headline()).toHaveText(question);
    await expect(page.locator(".answer")).toBeInViewport();
    await p.useTool("Questions");
  }
});

test("a question's link keeps its parameters", async ({ page, p }) => {
  await p.open("lab.html#q=failover&hide=scenario&stage=logs");
  await expect(p.button("Enlarge the cluster")).toBeVisible();
  await expect(page).toHaveURL(/#q=failover&hide=scenario&stage=logs$/);
});
