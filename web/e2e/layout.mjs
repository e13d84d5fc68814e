// Layout assertions that apply to any page.
import { expect } from "@playwright/test";
import { Site } from "./site.mjs";

/** Asserts that nothing overflows the window, no control is too small or covered, and no text overlaps. */
export async function expectCleanLayout(page, where) {
  await new Site(page).settled();
  await expect.poll(() => page.evaluate(findLayoutProblems), where).toEqual([]);
}

/** Asserts that the page does not scroll horizontally. */
export async function expectFitsWidth(page) {
  await new Site(page).settled();
  const overflow = () => page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
  await expect.poll(overflow, `horizontal overflow of ${page.url()}`).toBeLessThanOrEqual(0);
}

/** Runs in the browser: returns a description of each layout problem. */
function findLayoutProblems() {
  const found = [];
  const overflowX = document.documentElement.scrollWidth - innerWidth;
  if (overflowX > 0) found.push(`${overflowX} px of horizontal overflow`);

  const intersect = (a, b) => ({
    left: Math.max(a.left, b.left),
    top: Math.max(a.top, b.top),
    right: Math.min(a.right, b.right),
    bottom: Math.min(a.bottom, b.bottom),
  });
  const empty = (b, slack = 0) => b.right - b.left <= slack || b.bottom - b.top <= slack;
  /** The part of a box that is neither scrolled away nor clipped. */
  const visiblePart = (box, element) => {
    let part = intersect(box, { left: 0, top: 0, right: innerWidth, bottom: innerHeight });
    for (let e = element; e; e = e.parentElement) {
      const { overflow, clipPath } = getComputedStyle(e);
      if (clipPath !== "none") return { left: 0, top: 0, right: 0, bottom: 0 };
      if (overflow !== "visible") part = intersect(part, e.getBoundingClientRect());
    }
    return part;
  };
  const describe = (e) =>
    e.getAttribute("aria-label") || e.textContent.trim().slice(0, 40) || e.outerHTML.slice(0, 80);

  for (const e of document.querySelectorAll(
    "a, button, select, input, label.check, [role=button], [role=tab], [role=slider]",
  )) {
    const box = e.getBoundingClientRect();
    const part = visiblePart(box, e);
    if (!e.checkVisibility() || empty(part)) continue;
    const small = Math.min(box.width, box.height) < 23.9;
    if (small && !e.matches("a, [type=checkbox], [type=radio]")) found.push(`small: ${describe(e)}`);
    // Skip controls that are partly scrolled out of view.
    if (part.bottom - part.top < box.height - 1 || part.right - part.left < box.width - 1) continue;
    const hit = document.elementFromPoint((part.left + part.right) / 2, (part.top + part.bottom) / 2);
    // Messages whose paths cross cover each other for a moment.
    if (e.matches(".f-message") && hit?.closest(".f-message")) continue;
    if (!e.contains(hit)) found.push(`covered: ${describe(e)} by ${hit && describe(hit)}`);
  }

  const texts = [];
  const walk = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  for (let node = walk.nextNode(); node; node = walk.nextNode()) {
    const parent = node.parentElement;
    if (
      node.data.trim() === "" ||
      parent.closest("svg, option, script, style") ||
      !parent.checkVisibility({ visibilityProperty: true })
    )
      continue;
    const range = document.createRange();
    range.selectNodeContents(node);
    for (const box of range.getClientRects()) {
      const part = visiblePart(box, parent);
      if (!empty(part)) texts.push({ part, node });
    }
  }
  if (texts.length === 0) found.push("the page shows no text");
  texts.forEach((a, i) => {
    for (const b of texts.slice(i + 1)) {
      // The lines of one text may be close.
      if (a.node === b.node || empty(intersect(a.part, b.part), 4)) continue;
      found.push(`overlapping text: ${a.node.data.trim()} / ${b.node.data.trim()}`);
    }
  });
  return found;
}

/**
 * Runs in the browser: returns the labels of the cluster figure that overlap, are clipped, covered, or cut by a
 * partition, its lines that pass behind a member, and the elements matching `onScreen` that are not wholly in the window.
 */
export async function findFigureProblems(onScreen) {
  await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))); // it follows its box
  const found = [];
  const box = (e) => e.getBoundingClientRect();
  const isInside = (a, b) =>
    a.left > b.left - 1 && a.right < b.right + 1 && a.top > b.top - 1 && a.bottom < b.bottom + 1;
  const overlap = (a, b) =>
    Math.min(a.right, b.right) - Math.max(a.left, b.left) > 0 &&
    Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 3;

  if (onScreen && !document.querySelector(onScreen)) found.push(`nothing matches ${onScreen}`);
  for (const e of onScreen ? document.querySelectorAll(onScreen) : []) {
    if (!isInside(box(e), new DOMRect(0, 0, innerWidth, innerHeight)))
      found.push(`off the screen: ${e.textContent}`);
  }

  const svg = [...document.querySelectorAll(".f-scene > svg, svg.plot")].find((e) =>
    e.checkVisibility({ visibilityProperty: true }),
  );
  const texts = [...svg.querySelectorAll("text")].filter((text) => text.textContent);
  if (texts.length === 0) found.push("the figure has no labels");
  const shapes = [...svg.querySelectorAll("rect:not(.ground)")];
  for (const [i, text] of texts.entries()) {
    // The button of a card is drawn on top of it.
    const card = text.closest(".f-tap") && shapes.find((shape) => isInside(box(text), box(shape)));
    const own = card ?? text.closest(".f-card, .f-client, .f-slot, .f-member")?.querySelector("rect, circle");
    const fits = isInside(box(text), box(own ?? svg)) && isInside(box(text), box(svg));
    if (!fits || text.textContent.includes("…")) found.push(`clipped: ${text.textContent}`);
    for (const other of [...texts.slice(i + 1), ...shapes.filter((shape) => shape !== own)]) {
      if (overlap(box(text), box(other)))
        found.push(`overlap: ${text.textContent} / ${other.parentNode.textContent}`);
    }
  }

  // The lab's cards hide the names that stand in for them in a saved picture.
  const labels = texts.filter((text) => !text.matches(".ground ~ text"));
  for (const cover of document.querySelectorAll(".stage > .card, .notice")) {
    for (const text of [...labels, ...document.querySelectorAll(".headline, .who")])
      if (!cover.contains(text) && overlap(box(text), box(cover))) found.push(`covered: ${text.textContent}`);
  }
  for (const cut of svg.querySelectorAll(".f-partition")) {
    const { x, y, width, height } = box(cut);
    const line = new DOMRect(x + width / 2 - 1, y, 2, height);
    for (const text of labels.filter(
      (label) => cut.getAttribute("d").includes("V") && !label.closest(".f-card"),
    ))
      if (overlap(box(text), line)) found.push(`cut: ${text.textContent}`);
  }

  const members = [...svg.querySelectorAll(".f-track")].map(box);
  for (const line of svg.querySelectorAll(".f-line")) {
    const points = Array.from({ length: 21 }, (_, i) =>
      line.getPointAtLength((line.getTotalLength() * i) / 20).matrixTransform(svg.getScreenCTM()),
    );
    const isBehind = (m) =>
      points.some((p) => Math.hypot(p.x - m.x - m.width / 2, p.y - m.y - m.height / 2) < m.width / 2);
    if (members.some(isBehind)) found.push(`behind a member: ${line.getAttribute("d")}`);
  }
  return found;
}
