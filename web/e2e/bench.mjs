// Measures the playground against its performance targets, as medians of ten rounds. An optional argument
// selects one benchmark; see the list at the end.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startEngine } from "../build/node-engine.ts";
import { root, servePlayground, startBrowser } from "./browser.mjs";
import { Playground } from "./playground.mjs";
import { serveSlowly, serveStatic } from "./static.mjs";

const rounds = Number(process.env.ROUNDS ?? 10);

const site = join(root, "bin", "site");

const busyScenario = (minutes) => `castaway 1
members 7
seed 7
client A B C mixed k keys 5 think 20ms..80ms
run ${minutes}m
`;

const sorted = (values) => [...values].sort((a, b) => a - b);
const quantile = (values, q) => sorted(values)[Math.min(values.length - 1, Math.floor(values.length * q))];
const median = (values) => quantile(values, 0.5);

let missed = 0;

/** Prints a measurement beside its target. */
function report(what, value, unit, target, isMinimum = false) {
  const met = isMinimum ? value >= target : value <= target;
  if (!met) missed++;
  const digits = value < 10 ? 2 : value < 100 ? 1 : 0;
  const sign = isMinimum ? "at least" : "at most";
  console.log(
    `${met ? "ok  " : "MISS"} ${what.padEnd(44)} ${value.toFixed(digits).padStart(8)} ${unit} (${sign} ${target})`,
  );
}

const firstFrameTime = (page) =>
  page.evaluate(() => performance.getEntriesByName("first-frame")[0].startTime);

/**
 * Measures the front page in a fresh browser each round: first paint, time to interactive, and playback
 * cost.
 */
async function front() {
  const server = await servePlayground();
  const [first, alive, rates, cpuTimes] = [[], [], [], []];
  for (let i = 0; i < rounds; i++) {
    const browser = await startBrowser();
    const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
    const page = await context.newPage();
    await page.goto(server.url);
    await page.waitForFunction(() => performance.getEntriesByName("interactive").length > 0);
    const found = await page.evaluate(loadTimings);
    first.push(found.first);
    alive.push(found.alive);
    await browser.startTracing(page, { categories: ["toplevel", "blink.user_timing"] });
    rates.push(await page.evaluate(measureFrameRate));
    const trace = await browser.stopTracing();
    cpuTimes.push(quantile(cpuTimePerFrame(JSON.parse(trace.toString()).traceEvents), 0.95));
    await browser.close();
  }
  server.stop();
  report("front page: first frame, cold", median(first), "ms", 300);
  report("front page: interactive, cold", median(alive), "ms", 800);
  report("front page: frames per second", median(rates), "/s", 59, true);
  report("front page: main thread, 95th percentile", median(cpuTimes), "ms", 6);
}

/** Runs in the browser: returns the times of the first paint and the first engine frame. */
function loadTimings() {
  const alive = performance.getEntriesByName("interactive")[0].startTime;
  return {
    first: performance.getEntriesByName("first-contentful-paint")[0]?.startTime ?? alive,
    alive,
  };
}

/** Measures the lab's time to first frame: cold in a fresh browser, then warm with its caches filled. */
async function firstFrame() {
  const server = await serveStatic(site);
  const [cold, warm, question] = [[], [], []];
  for (let i = 0; i < rounds; i++) {
    const browser = await startBrowser();
    const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
    const page = await context.newPage();
    await new Playground(page).open(`${server.url}lab.html`);
    cold.push(await firstFrameTime(page));
    await page.evaluate(() => navigator.serviceWorker.ready);
    await page.waitForTimeout(2000); // the browser writes its code cache with a delay
    await page.close();
    // No recording has the question, so it has to wait for the engine.
    for (const [times, fragment] of [
      [warm, ""],
      [question, "#q=failover"],
    ]) {
      const again = await context.newPage();
      await new Playground(again).open(`${server.url}lab.html${fragment}`);
      times.push(await firstFrameTime(again));
      await again.close();
    }
    await browser.close();
  }
  server.stop();
  report("first frame, cold", median(cold), "ms", 1000);
  report("first frame, warm", median(warm), "ms", 400);
  report("first frame of a question, warm", median(question), "ms", 1000);
}

/** Measures first visits on a slow line. The line decides, so one round is enough. */
async function slowLine() {
  const browser = await startBrowser();
  const visit = async (path, measure) => {
    const { url, line, stop } = await serveSlowly(site);
    const page = await (await browser.newContext()).newPage();
    await page.goto(url + path, { waitUntil: "commit" });
    await page.waitForFunction(() => performance.getEntriesByName("first-contentful-paint").length > 0);
    report(`first figure of /${path}`, line.bytes / 1000, "kB", 150);
    /** Clicks an element as soon as it exists, and reports when another one appears. */
    const time = async (what, limit, clicked, shown) =>
      report(what, await page.evaluate(clickAndWait, [clicked, shown]), "ms", limit);
    await measure?.(time, page);
    await page.context().close();
    stop();
  };

  for (const path of ["", "learn.html", "questions/split-brain.html", "bugs/commit-old-term.html"])
    await measureContent(browser, path);
  await visit("", (time) => time("the front page shows the crash", 1500, ".primary-button", ".demo .down"));
  await visit("lab.html", async (time) => {
    await time("the lab shows its first frame", 2000, "body", ".lab");
    await time("the lab shows its first move", 2000, ".verbs .primary", ".step");
    await time("the lab shows any other move", 12_000, ".card + .card .primary", ".step + .step");
  });
  await visit("lessons/cas-1-missing-pizza.html");
  await visit("lessons/01-two-answers.html", async (time, page) => {
    await page.locator("[data-target=Ann]").last().click();
    await time("lesson 1 answers its first move", 2000, "[role=menuitem]", ".story-steps .current");
  });
  await browser.close();

  const packed = readdirSync(join(site, "assets")).find((name) => /^castaway-.*xz$/.test(name));
  report("the engine's download", statSync(join(site, "assets", packed)).size / 1e6, "MB", 2.3);
}

/** Runs in the browser: returns the milliseconds since the page was requested. */
async function clickAndWait([clicked, shown]) {
  const find = async (selector) => {
    while (!document.querySelector(selector)) await new Promise((done) => setTimeout(done, 5));
    return document.querySelector(selector);
  };
  (await find(clicked)).click();
  await find(shown);
  return performance.now();
}

/** Measures the engine alone, in Node: the CPU time for the frames of a busy run. */
function engine() {
  const call = startEngine("lab");
  const send = (command) => {
    let update = call(command);
    while (update.result.isPending) update = call({ kind: "continue" });
    return update;
  };
  let { time } = send({ kind: "open", text: busyScenario(10), time: 1e9 });
  const times = Array.from({ length: rounds }, () => {
    const before = process.threadCpuUsage();
    for (let frame = 0; frame < 100; frame++) ({ time } = send({ kind: "play", time: time + 5e7 }));
    const { user, system } = process.threadCpuUsage(before);
    return (user + system) / 100 / 1000;
  });
  report("the engine's time for a busy frame", median(times), "ms", 5);
}

/** Measures when a page shows its content on a slow line, and what it downloads before it reacts to clicks. */
async function measureContent(browser, path) {
  const { url, line, stop } = await serveSlowly(site);
  const context = await browser.newContext({ serviceWorkers: "block" });
  await context.route("**/*.wasm.xz", () => {}); // the front page starts to download the engine once it's shown
  const page = await context.newPage();
  await page.goto(url + path, { waitUntil: "commit" });
  const paint = await page.waitForFunction(
    () => performance.getEntriesByName("first-contentful-paint")[0]?.startTime,
  );
  report(`content of /${path}`, await paint.jsonValue(), "ms", 2000);

  await page.waitForLoadState("load");
  report(`all of /${path} but the engine`, line.bytes / 1000, "kB", 200);
  await context.close();
  stop();
}

/** Opens a busy scenario of the given length, optionally at a given time, and calls measure. */
async function withLoad(minutes, at, measure) {
  const file = join(mkdtempSync(join(tmpdir(), "castaway-")), "load.scenario");
  writeFileSync(file, busyScenario(minutes));
  const server = await servePlayground(file);
  const browser = await startBrowser();
  try {
    const context = await browser.newContext({
      viewport: { width: 1440, height: 900 },
      serviceWorkers: "block",
    });
    const page = await context.newPage();
    page.setDefaultTimeout(600_000);
    await page.route("**/worker-*.js", exposeMemory);
    const p = await new Playground(page).open(`${server.url}lab.html#file${at ? `&at=${at}` : ""}`);
    await measure({ page, p, browser });
  } finally {
    await browser.close();
    server.stop();
  }
}

/** Patches the worker to expose the engine's memory as globalThis.engineMemory. */
async function exposeMemory(route) {
  const response = await route.fetch();
  const addition = `
    const instantiate = WebAssembly.instantiate;
    WebAssembly.instantiate = async (...args) => {
      const made = await instantiate(...args);
      globalThis.engineMemory = (made.instance ?? made).exports.mem;
      return made;
    };`;
  await route.fulfill({ response, body: addition + (await response.text()) });
}

/** Measures the frame rate and the main thread's time per frame. */
async function frames() {
  const [rates, cpuTimes] = [[], []];
  await withLoad(10, "1s", async ({ page, p, browser }) => {
    await p.choose("Timing", "Real time");
    await p.key("Escape");
    await p.button("Play").click();
    for (let i = 0; i < rounds; i++) {
      // Trace only playback, not Playwright's clicks, and only a few categories, because tracing has
      // overhead.
      await browser.startTracing(page, { categories: ["toplevel", "blink.user_timing"] });
      rates.push(await page.evaluate(measureFrameRate));
      const trace = await browser.stopTracing();
      cpuTimes.push(quantile(cpuTimePerFrame(JSON.parse(trace.toString()).traceEvents), 0.95));
    }
  });
  report("frames per second, 7 members, speed 1", median(rates), "/s", 55, true);
  report("main thread per frame, 95th percentile", median(cpuTimes), "ms", 8);
}

/** Runs in the browser: returns the frame rate over two seconds, and marks each frame in the trace. */
function measureFrameRate() {
  return new Promise((done) => {
    const began = performance.now();
    let count = 0;
    const next = (now) => {
      performance.mark("frame");
      if (now - began >= 2000) done((count * 1000) / (now - began));
      else {
        count++;
        requestAnimationFrame(next);
      }
    };
    requestAnimationFrame(next);
  });
}

/** Returns the main thread's CPU milliseconds for each animation frame in a trace. */
function cpuTimePerFrame(events) {
  const marks = events.filter((e) => e.name === "frame").sort((a, b) => a.ts - b.ts);
  const { tid, pid } = marks[0] ?? {};
  const tasks = events
    .filter(
      (e) => e.tid === tid && e.pid === pid && e.ph === "X" && e.name === "ThreadControllerImpl::RunTask",
    )
    .sort((a, b) => a.ts - b.ts);
  const work = [];
  for (const task of tasks) {
    if (marks[0]?.ts <= task.ts + task.dur) {
      marks.shift();
      work.push(0);
    }
    if (work.length > 0) work[work.length - 1] += (task.tdur ?? task.dur) / 1000;
  }
  return work.slice(0, -1);
}

/** Measures the latency from a click on the strip until the new time is shown. */
async function seeks() {
  const times = [];
  await withLoad(10, "10m", async ({ page }) => {
    for (let i = 0; i < rounds * 10; i++) {
      // Cover the whole run in a scrambled order.
      const strip = page.getByRole("slider", { name: "Time" });
      const { width, height } = await strip.boundingBox();
      const position = { x: width * (0.15 + (0.8 * ((i * 61) % 100)) / 100), y: height / 2 };
      await strip.evaluate(timeNextSeek);
      await strip.click({ position });
      times.push(await page.evaluate(() => globalThis.seekTime));
    }
  });
  report("seek within 10 minutes, median", median(times), "ms", 40);
  report("seek within 10 minutes, 95th percentile", quantile(times, 0.95), "ms", 150);
}

/** Runs in the browser: makes seekTime a promise of the milliseconds that the next click on the strip takes. */
function timeNextSeek(strip) {
  globalThis.seekTime = new Promise((done) => {
    let began = 0;
    const begin = () => {
      began = performance.now();
    };
    strip.addEventListener("pointerdown", begin, { once: true, capture: true });
    const observer = new MutationObserver(() => {
      observer.disconnect();
      done(performance.now() - began);
    });
    observer.observe(strip, { attributeFilter: ["aria-valuetext"] });
  });
}

/** Measures the time from a click until the story shows its move, early in a visit and after a hundred moves. */
async function moves() {
  const server = await servePlayground();
  const browser = await startBrowser({ manualClock: true });
  const p = await new Playground(await browser.newPage()).open(`${server.url}lab.html`);
  await p.page.evaluate(timeResponses);
  await new Promise((done) => setTimeout(done, 1500)); // the engine loads behind the recording
  const times = [];
  for (let i = 0; i < 100 + rounds; i++) {
    // A write is followed by a read and a fault, each of which comes first in its menu.
    const menu = [null, "More for Ann", "S1"][i % 3];
    if (menu) await p.choose(menu);
    const button = menu ? p.page.locator(".menu .item").first() : p.button("Write");
    times.push(await button.evaluate(timeMove));
    await p.rest();
  }
  report("the first move", times[0], "ms", 100);
  report("the first move, in the engine", await p.page.evaluate(() => globalThis.responseTimes[0]), "ms", 10);
  report("the first ten moves, median", median(times.slice(0, rounds)), "ms", 100);
  report("moves after the hundredth, median", median(times.slice(100)), "ms", 100);
  report("moves after the hundredth, slowest", Math.max(...times.slice(100)), "ms", 100);
  await browser.close();
  server.stop();
}

/** Runs in the browser: collects in responseTimes how long the engine takes to respond to each move. */
function timeResponses() {
  globalThis.responseTimes = [];
  const { postMessage } = Worker.prototype;
  Worker.prototype.postMessage = function (command) {
    const began = performance.now();
    const note = (event) => globalThis.responseTimes.push(event.timeStamp - began);
    if (String(command).startsWith('{"kind":"move"')) this.addEventListener("message", note, { once: true });
    postMessage.call(this, command);
  };
}

function timeMove(button) {
  return new Promise((done) => {
    const began = performance.now();
    const observer = new MutationObserver(() => {
      observer.disconnect();
      done(performance.now() - began);
    });
    observer.observe(document.querySelector(".story ol"), { childList: true });
    button.click();
  });
}

/** Measures the memory of the page and the engine after five simulated minutes, and after an hour. */
async function memory() {
  const totals = [];
  for (const minutes of [5, 60]) {
    await withLoad(60, `${minutes}m`, async ({ page }) => {
      const session = await page.context().newCDPSession(page);
      await session.send("HeapProfiler.collectGarbage");
      const { usedSize } = await session.send("Runtime.getHeapUsage");
      const engine = await page.workers()[0].evaluate(() => globalThis.engineMemory.buffer.byteLength);
      totals.push(usedSize + engine);
      console.log(
        `     after ${minutes} min: page ${(usedSize / 1e6).toFixed(1)} MB, engine ${(engine / 1e6).toFixed(1)} MB`,
      );
    });
  }
  report("memory after an hour", totals[1] / 1e6, "MB", 210);
}

/** Measures the page for tables of logs: each edit of a table of 7 by 12, and the histories of some. */
async function logs() {
  const server = await servePlayground();
  const browser = await startBrowser();
  const page = await browser.newPage();
  await page.goto(`${server.url}logs.html`);
  await page.locator("main[aria-busy=false]").waitFor();
  const answers = [];
  const runs = [];
  for (let i = 0; i < rounds * 10; i++) {
    // An entry at the end of one of Figure 7's logs makes some tables possible, and others impossible.
    await page
      .getByRole("button", { name: new RegExp(`^S${1 + (i % 7)}, index`) })
      .nth(-2)
      .click();
    const term = page.locator(".tools .term").nth((i * 5) % 9);
    answers.push(await term.evaluate(timeResponse));

    const history = page.getByRole("button", { name: "Watch how" });
    if (await history.isVisible()) {
      runs.push(await history.evaluate(timeResponse));
      await page.goBack();
    }
    await page.getByLabel("Start from").selectOption("Figure 7 of the paper");
    await page.locator("main[aria-busy=false]").waitFor();
  }
  report("logs: an answer, median", median(answers), "ms", 100);
  report("logs: an answer, slowest", Math.max(...answers), "ms", 100);
  report("logs: a run begins, median", median(runs), "ms", 1000);
  report("logs: a run begins, slowest", Math.max(...runs), "ms", 1000);
  await browser.close();
  server.stop();
}

/** Runs in the browser: returns the milliseconds from a click until the page no longer waits for the engine. */
async function timeResponse(button) {
  const began = performance.now();
  button.click();
  do await new Promise((done) => setTimeout(done));
  while (document.querySelector("main[aria-busy=true]"));
  return performance.now() - began;
}

/** Measures each ready question of "Many runs". The first one includes loading the plot. */
async function manyRuns() {
  const server = await servePlayground();
  const results = {
    "Election timeouts": [],
    "3 or 5 members": [],
    PreVote: [],
    "CAS retries": [],
    "A slow disk": [],
  };
  // A round takes half a minute.
  for (let i = 0; i < 3; i++) {
    const browser = await startBrowser();
    const page = await browser.newPage({ viewport: { width: 1280, height: 720 } });
    await page.goto(`${server.url}lab.html`);
    await page.getByRole("button", { name: "View:" }).click();
    await page.getByRole("button", { name: "Many runs" }).waitFor();
    for (const [title, list] of Object.entries(results)) list.push(await page.evaluate(timeQuestion, title));
    await browser.close();
  }
  server.stop();

  for (const [title, list] of Object.entries(results)) {
    const typical = (name) => median(list.map((result) => result[name]));
    report(`${title}: first dots`, typical("first"), "ms", 1000);
    report(`${title}: all runs`, typical("all"), "ms", 10_000);
    report(`${title}: longest frame`, typical("longestFrame"), "ms", 100);
  }
}

/** Runs in the browser: selects a question, or opens the view with the first one, and waits for all runs. */
async function timeQuestion(title) {
  const began = performance.now();
  const menu = document.querySelector("[aria-label=Question]");
  if (menu) {
    menu.selectedIndex = [...menu.options].findIndex((option) => option.text === title);
    menu.dispatchEvent(new Event("change"));
  } else {
    [...document.querySelectorAll(".menu .item")]
      .find((item) => item.textContent.startsWith("Many runs"))
      .click();
  }

  const times = { all: 0, longestFrame: 0 };
  do {
    await new Promise(requestAnimationFrame);
    const elapsed = performance.now() - began;
    times.longestFrame = Math.max(times.longestFrame, elapsed - times.all);
    times.all = elapsed;
    if (document.querySelector(".plot")) times.first ??= elapsed;
  } while (!document.querySelector(".runs-progress [aria-busy=false]"));
  return times;
}

const benchmarks = { front, firstFrame, slowLine, engine, frames, moves, seeks, memory, manyRuns, logs };
const only = process.argv[2];
if (process.env.BUSY !== "ignore") {
  const busy = Number(execFileSync("cat", ["/proc/loadavg"], { encoding: "utf8" }).split(" ")[0]);
  if (busy > 1.5)
    console.log(
      `     the machine is busy with other things (load ${busy}): times will be worse than they are`,
    );
}
for (const [name, measure] of Object.entries(benchmarks)) if (!only || name === only) await measure();
if (missed > 0) console.log(`${missed} missed`);
