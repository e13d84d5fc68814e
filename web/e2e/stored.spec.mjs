// Whatever a released site has stored, and every link that it has handed out, must still open. The samples and the
// values expected of them come from testdata/stored.
import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { root } from "./browser.mjs";
import { expect, test } from "./fixtures.mjs";
import { Playground } from "./playground.mjs";

test.use({ contextOptions: { reducedMotion: "reduce" } });

const folder = join(root, "testdata", "stored", "0.1", "browser");
const sample = (name) => JSON.parse(readFileSync(join(folder, `${name}.json`), "utf8"));
const [local, session, links, expected] = ["local-storage", "session-storage", "links", "expected"].map(
  sample,
);

/** Fills the tab's storage as the released site left it. */
async function loadStorage(page) {
  await page.goto("inter-license.txt");
  await page.evaluate(
    (dump) => {
      Object.assign(localStorage, dump.local);
      Object.assign(sessionStorage, dump.session);
    },
    { local, session },
  );
}

async function visit(page, url) {
  await page.goto("inter-license.txt");
  await page.goto(url);
}

const steps = (page) => page.locator(".story-steps li:not(.next)");
const valuesOf = (page) => page.getByRole("textbox").evaluateAll((fields) => fields.map((f) => f.value));

// Each check runs on a saved place and on the link that embeds the same place.
const hasSteps = (count) => (page) => expect(steps(page)).toHaveCount(count);
const has = (selector, text) => (page) => expect(page.locator(selector).first()).toContainText(text);
const hasAnswer = (lines) => (page) =>
  expect.poll(() => valuesOf(page)).toEqual(expect.arrayContaining(lines));
const hasTable = (rows) => (page) =>
  expect(page.getByRole("img").first()).toHaveAccessibleName(RegExp(rows.join("\\. ")));
const isSolvedHomework = (page) =>
  expect(page.getByLabel("Hand in this link")).toHaveValue(
    new URL(links.raftHomeworkHandIn, page.url()).href,
  );
const hasFigure2 = (page) => expect.poll(() => valuesOf(page)).toEqual(Object.values(expected.figure2));

const places = {
  raftLessonSolved: has(".story-rule.kept", "Your rule"),
  raftLessonHalfPlayed: hasSteps(expected.raftMoves["06-wrong-winner"].length),
  raftLessonChoosing: (page) => expect(page.locator(".story-choice small")).toHaveCount(1),
  casLessonSolved: has("h1", "You just invented"),
  casLessonHalfPlayed: hasSteps(2),
  checkerLesson: has(".story-key", "Your order explains every response."),
  exerciseRefuted: has(".c-fix", RegExp(expected.exerciseAnswers["exercise-pay-once"].map(quote).join(".*"))),
  exerciseSolved: has(".story-key", "hold"),
  ownTaskAnswer: hasAnswer(expected.exerciseAnswers["own.task"]),
};

function quote(text) {
  return text.replace(/[$()+.]/g, "\\$&");
}

test("0.1: settings, lessons, and answers open, even after the tab has closed", async ({ page, context }) => {
  await loadStorage(page);
  await page.goto("learn.html");
  await expect(page.locator("html")).toHaveAttribute("data-theme", expected.theme);
  await expect(page.locator("html")).toHaveAttribute("data-presenter");
  await expect(page.locator("li.done")).toHaveCount(expected.completedLessons.length);

  const tab = await context.newPage();
  await page.close();
  const before = await tab.goto("inter-license.txt").then(() => tab.evaluate(() => ({ ...localStorage })));
  for (const [name, check] of Object.entries(places)) {
    await test.step(name, async () => {
      await visit(tab, name === "ownTaskAnswer" ? links.ownTask : links[name].replace(/\?.*/, ""));
      await check(tab);
    });
  }
  await visit(tab, links.raftHomework);
  await isSolvedHomework(tab);
  await visit(tab, "lessons.html#rules");
  await hasFigure2(tab);
  await visit(tab, links.courseEnding);
  for (const [key, attack] of Object.entries(local))
    if (key.startsWith("castaway.attack.")) await has(".ending", attack.replaceAll("\n", " "))(tab);

  expect(await tab.evaluate(() => ({ ...localStorage })), "looking changes nothing").toEqual(before);
});

test("0.1: all four lab runs and the unrun text open", async ({ page, p, context }) => {
  await loadStorage(page);
  await p.open();
  await expect(page.getByRole("region", { name: "Task" }), "the tab continues its own run").toBeVisible();

  const tab = new Playground(await context.newPage());
  await page.close();
  await tab.open();
  const { sessionVisit, sessionPreviousVisit, localVisit, localPreviousVisit } = expected.labRuns;
  for (const [i, lines] of [sessionVisit, sessionPreviousVisit, localVisit, localPreviousVisit].entries()) {
    await tab.useTool("Recent runs");
    await expect(tab.page.locator(".version")).toHaveCount(4);
    await tab.press(tab.page.locator(".version").nth(i));
    await tab.show("Scenario");
    if (lines === localVisit) {
      await expect(tab.editor()).toHaveValue(expected.unrunText);
      await tab.show("Cluster");
      await expect(tab.story()).toContainText(lines[0]);
    } else {
      for (const line of lines) await expect(tab.editor()).toHaveValue(RegExp(line));
    }
    await expect(tab.notice()).toHaveCount(0);
  }
});

test("0.1: the Terminal's store opens with its history, and accepts writes", async ({ page }) => {
  const opfs = join(folder, "opfs");
  const files = readdirSync(opfs, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .map((path) => [relative(opfs, path), [...readFileSync(path)]]);
  await page.goto("inter-license.txt");
  await page.evaluate(
    async ({ files, emptyDirectories, zeroFilledFiles }) => {
      const makeDirectory = async (names) => {
        let directory = await navigator.storage.getDirectory();
        for (const name of names) directory = await directory.getDirectoryHandle(name, { create: true });
        return directory;
      };
      for (const path of emptyDirectories) await makeDirectory(path.split("/"));
      for (const [path, bytesOrSize] of [...files, ...Object.entries(zeroFilledFiles)]) {
        const names = path.split("/");
        const directory = await makeDirectory(names.slice(0, -1));
        const file = await (await directory.getFileHandle(names.at(-1), { create: true })).createWritable();
        await file.write(new Uint8Array(bytesOrSize));
        await file.close();
      }
    },
    { files, ...sample("opfs") },
  );

  const expectOutput = async (command, output) => {
    await page.getByRole("textbox", { name: "Command" }).fill(`clear\netcdctl ${command}`);
    await page.keyboard.press("Enter");
    await expect(page.locator(".output :is(.stdout, .stderr) > span"), command).toHaveText(output);
  };
  await page.goto("terminal.html");
  for (const { command, output } of expected.terminal) await expectOutput(command, output);
  await expectOutput("put new 1", ["OK"]);
  await page.reload();
  await expectOutput("get new", ["new", "1"]);
  await expectOutput("get color --rev=3", ["color", "blue"]);
});

const inLab = (text) => has(".lab", text);

/** What each link shows. */
const linkChecks = {
  ...places,
  raftHomework: has(".site-header", "Homework: lesson 2"),
  raftHomeworkHandIn: isSolvedHomework,
  ownTask: has("h1", /^title (.*)/m.exec(readFileSync(join(folder, "own.task"), "utf8"))[1]),
  terminalCommands: (page) => expect(page.getByLabel("Command")).toHaveValue("etcdctl put pizzas 3"),
  figure2: hasFigure2,
  figure2Homework: (page) => expect.poll(() => valuesOf(page)).toEqual(["", ""]),
  figure2HandIn: has(".w-score", "2 of 2 match"),
  figure2FromBug: hasAnswer(["my.lastIndex"]),
  courseEnding: has("h1", "Your algorithm"),
  logTable: async (page) => {
    await page.getByRole("button", { name: "Edit as text" }).click();
    await expect(page.getByRole("textbox")).toHaveValue(expected.logTables.logTable);
  },
  logTableRun: has("h1", "How #2 of term 2 is lost"),
  logTableHistory: has("[aria-current=step]", /S\d/),
  logPractice: hasTable(expected.logTables.logPractice),
  logHomework: hasTable(expected.logTables.logHomework),
  logHomeworkHandIn: (page) =>
    expect(page.getByRole("button", { pressed: true })).toHaveText([
      ...expected.logHomeworkAnswer.winners,
      String(expected.logHomeworkAnswer.safe),
    ]),
  bug: has("main", /vote/i),
  bugEmbed: (page) => expect(page.locator("html[data-figure] svg:visible").first()).toBeVisible(),
  frontEmbed: has("html[data-figure] .state", "lunch is pizza"),
  question: has(".article h1", "Can two clients hold one lock?"),
  questionInLab: inLab("Can two clients hold one lock?"),
  labAttack: (page) => expect(page.getByRole("switch", { name: "Newest log" })).not.toBeChecked(),
  labFromLesson: inLab("sushi"),
  labFromLogTable: (page) => expect(page.locator(".lab .log-table")).toBeVisible(),
  labFromBug: inLab("3 members"),
  labBugGoal: has(".task", "Make this cluster violate"),
  labRun: inLab(/put mine 1.*Crash S2/),
  labRunHidden: async (page) => {
    await inLab("5 members")(page);
    await expect(page.getByRole("button", { name: "Scenario" })).toHaveCount(0);
  },
  labEmbed: has(".lab.embedded", /put mine 1.*Crash S2/),
  manyRuns: async (page) => {
    await page.getByRole("button", { name: "Edit variants" }).click();
    await expect(page.getByRole("textbox", { name: "Scenario" })).toHaveValue(expected.variants);
  },
  labHomework: has(".task", "Crash S4."),
  labHomeworkHandIn: has(".task", "Crash S4."),
};

test("0.1: every link opens", async ({ page }) => {
  expect(Object.keys(linkChecks).sort()).toEqual(Object.keys(links).sort());
  for (const [name, url] of Object.entries(links)) {
    await test.step(name, async () => {
      await visit(page, url);
      await linkChecks[name](page);
      await expect(page.getByText(/can’t be opened|is damaged|is outdated/)).toHaveCount(0);
    });
  }
});

test("0.2: links to generated logs keep their tables", async ({ page }) => {
  const file = join(root, "testdata", "stored", "0.2", "browser", "log-tables.json");
  for (const [url, rows] of Object.entries(JSON.parse(readFileSync(file, "utf8")))) {
    await visit(page, url);
    await hasTable(rows)(page);
  }
});
