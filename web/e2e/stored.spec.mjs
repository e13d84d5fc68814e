// Whatever a released site has stored, and every link that it has handed out, must still open. The samples and the
// values expected of them come from testdata/stored.
import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { root } from "./browser.mjs";
import { expect, test } from "./fixtures.mjs";
import { Playground } from "./playground.mjs";

test.use({ contextOptions: { reducedMotion: "reduce" } });

const folderOf = (release) => join(root, "testdata", "stored", release, "browser");
const sample = (release, name) => JSON.parse(readFileSync(join(folderOf(release), `${name}.json`), "utf8"));

// The visitor of 0.3 repeated the lessons of 0.1 and then did more, so the same addresses and checks serve both.
const [links, expected] = [sample("0.1", "links"), sample("0.1", "expected")];

/** Fills the tab's storage as a released site left it. */
async function loadStorage(page, release, local = sample(release, "local-storage")) {
  await page.goto("inter-license.txt");
  await page.evaluate(
    (dump) => {
      Object.assign(localStorage, dump.local);
      Object.assign(sessionStorage, dump.session);
    },
    { local, session: sample(release, "session-storage") },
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
  exerciseSolved: has(".story-key", /^All [\d,]+ schedules pass/),
  ownTaskAnswer: hasAnswer(expected.exerciseAnswers["own.task"]),
};

function quote(text) {
  return text.replace(/[$()+.]/g, "\\$&");
}

async function expectOutput(page, command, output) {
  await page.getByRole("textbox", { name: "Command" }).fill(`clear\netcdctl ${command}`);
  await page.keyboard.press("Enter");
  await expect(page.locator(".output :is(.stdout, .stderr) > span"), command).toHaveText(output);
}

/** A saved run may show this after a change to the simulator. */
const changedRunNotice = "play out differently";

const { sessionVisit, sessionPreviousVisit, localVisit, localPreviousVisit } = expected.labRuns;

/** For each release, the lines of its saved runs, newest first, and the index of the run with unrun text. */
const labRuns = {
  0.1: { runs: [sessionVisit, sessionPreviousVisit, localVisit, localPreviousVisit], unrunIndex: 2 },
  0.3: { runs: sample("0.3", "expected").labRuns, unrunIndex: 3 },
};

for (const [release, { runs, unrunIndex }] of Object.entries(labRuns)) {
  const expected = sample(release, "expected");

  test(`${release}: settings, lessons, and answers open, even after the tab has closed`, async ({
    page,
    context,
  }) => {
    await loadStorage(page, release);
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
    for (const [key, attack] of Object.entries(sample(release, "local-storage")))
      if (key.startsWith("castaway.attack.")) await has(".ending", attack.replaceAll("\n", " "))(tab);

    expect(await tab.evaluate(() => ({ ...localStorage })), "looking changes nothing").toEqual(before);
  });

  test(`${release}: all four lab runs and the unrun text open`, async ({ page, p, context }) => {
    await loadStorage(page, release);
    await p.open();
    await expect(page.getByRole("region", { name: "Task" }), "the tab continues its own run").toBeVisible();

    const tab = new Playground(await context.newPage());
    await page.close();
    await tab.open();
    for (const [i, lines] of runs.entries()) {
      await tab.useTool("Recent runs");
      await expect(tab.page.locator(".version")).toHaveCount(4);
      await tab.press(tab.page.locator(".version").nth(i));
      await tab.show("Scenario");
      if (i === unrunIndex) {
        await expect(tab.editor()).toHaveValue(expected.unrunText);
        await tab.show("Cluster");
        await expect(tab.story()).toContainText(lines[0]);
      } else {
        for (const line of lines) await expect(tab.editor()).toHaveValue(RegExp(line));
      }
      await expect(tab.notice().filter({ hasNotText: changedRunNotice })).toHaveCount(0);
    }
  });

  test(`${release}: the Terminal's store opens with its history, and accepts writes`, async ({ page }) => {
    const opfs = join(folderOf(release), "opfs");
    const files = readdirSync(opfs, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name))
      .map((path) => [relative(opfs, path), [...readFileSync(path)]]);
    await page.goto("inter-license.txt");
    await page.evaluate(
      async ({ files, emptyDirectories, zeroFilledFiles = {}, randomFiles = {} }) => {
        const makeDirectory = async (names) => {
          let directory = await navigator.storage.getDirectory();
          for (const name of names) directory = await directory.getDirectoryHandle(name, { create: true });
          return directory;
        };
        for (const path of emptyDirectories) await makeDirectory(path.split("/"));
        // Like the original bytes, these end in one that isn't zero, which marks the file as complete.
        const filled = Object.entries(randomFiles).map(([path, size]) => [
          path,
          new Uint8Array(size).fill(1),
        ]);
        for (const [path, bytesOrSize] of [...files, ...filled, ...Object.entries(zeroFilledFiles)]) {
          const names = path.split("/");
          const directory = await makeDirectory(names.slice(0, -1));
          const file = await (await directory.getFileHandle(names.at(-1), { create: true })).createWritable();
          await file.write(new Uint8Array(bytesOrSize));
          await file.close();
        }
      },
      { files, ...sample(release, "opfs") },
    );

    await page.goto("terminal.html");
    for (const { command, output } of expected.terminal) await expectOutput(page, command, output);
    await expectOutput(page, "put new 1", ["OK"]);
    await page.reload();
    await expectOutput(page, "get new", ["new", "1"]);
    await expectOutput(page, "get color --rev=3", ["color", "blue"]);
  });
}

test.describe("0.3", () => {
  const expected = sample("0.3", "expected");
  const versions = (page) => page.locator(".version");

  test("earlier versions of a lesson open, and so does an answer that didn't fit", async ({ page }) => {
    await loadStorage(page, "0.3");
    await page.goto("lessons.html#06-wrong-winner");
    await page.getByText("Saved work (2)").click();
    await versions(page).last().click();
    await expect(steps(page)).toHaveText([/^S2 is cut off/]);

    await visit(page, "lessons.html#09-old-news");
    await has(".story-text", "This attack breaks the rule “A leader, because")(page);
    await visit(page, "lessons.html#exercise-leader-timeout");
    await places.exerciseSolved(page);
    await visit(page, "lessons.html#exercise-aba");
    await hasAnswer(expected.exerciseAnswers["exercise-aba"])(page);
  });

  test("tables of logs, their malformed text, and their answers open", async ({ page }) => {
    await loadStorage(page, "0.3");
    await page.goto("logs.html");
    await expect(page.getByRole("textbox")).toHaveValue(expected.logTables.text);
    await page.getByText("Saved tables (2)").click();
    await versions(page).last().click();
    await hasTable(expected.logTables.earlier)(page);

    for (const [url, choices] of Object.entries(expected.logAnswers)) {
      await visit(page, url);
      await expect(page.getByRole("button", { pressed: true }), url).toHaveText(choices);
    }
  });

  test("unsent commands and edited variants open in a new tab", async ({ page, context }) => {
    await loadStorage(page, "0.3");
    const tab = new Playground(await context.newPage());
    for (const [url, command] of Object.entries(expected.unsentCommands)) {
      await visit(tab.page, url);
      await expect(tab.page.getByLabel("Command"), url).toHaveValue(command);
    }

    await tab.open();
    await tab.useTool("Recent runs");
    await tab.press(versions(tab.page).filter({ hasText: "put mine 1" }));
    await tab.show("Many runs");
    await expect(tab.editor()).toHaveValue(expected.variants.text);
    await tab.choose("Cancel");
    await tab.choose("Edit variants");
    await expect(tab.editor()).toHaveValue(expected.variants.ran);
  });

  test("an open tab keeps its own work, whatever another tab has saved since", async ({
    page,
    p,
    context,
  }) => {
    await loadStorage(page, "0.3");
    const second = await new Playground(await context.newPage()).open();
    await second.startOver();
    await second.type("put later 1");
    await visit(second.page, "logs.html#practice=3&seed=b1");
    await second.page.getByRole("button", { name: "Yes", exact: true }).click();

    await p.open();
    await expect(page.getByRole("region", { name: "Task" })).toBeVisible();
    await expect(page.getByLabel("Command")).toHaveValue(expected.unsentCommands["lab.html"]);
    await visit(page, "logs.html#practice=3&seed=b1");
    await expect(page.getByRole("button", { pressed: true })).toHaveText(["No"]);
  });

  test("a saved run's hash still reveals that it plays differently", async ({ page, context }) => {
    // A different latency stands in for a change to the simulator.
    const local = JSON.stringify(sample("0.3", "local-storage")).replaceAll("latency 5ms", "latency 6ms");
    await loadStorage(page, "0.3", JSON.parse(local));
    const tab = await new Playground(await context.newPage()).open();
    await expect(tab.notice()).toContainText(changedRunNotice);
  });

  test("the Terminal loads a store that it has downloaded", async ({ page }) => {
    await page.goto("terminal.html");
    await has(".intro", /One .*node,/)(page);
    const load = page.getByRole("button", { name: "Load", exact: true });
    const [chooser] = await Promise.all([page.waitForEvent("filechooser"), load.click()]);
    await chooser.setFiles(join(folderOf("0.3"), "castaway.snapshot"));
    await page.getByText("Loaded castaway.snapshot").waitFor();
    for (const { command, output } of expected.terminal) await expectOutput(page, command, output);
  });
});

test("0.4: an erased answer stays erased, and its earlier version opens", async ({ page }) => {
  await page.goto("inter-license.txt");
  await page.evaluate((dump) => Object.assign(localStorage, dump), sample("0.4", "local-storage"));
  await page.goto("lessons.html#rules&only=forget-vote");
  await expect(page.getByRole("textbox")).toHaveValue("");
  await page.getByText("Other saved answers (1)").click();
  await page.locator(".version").click();
  await expect(page.getByRole("textbox")).toHaveValue("true");
});

test("0.5: solved homework keeps its hand-in link after the student has played on", async ({ page }) => {
  await loadStorage(page, "0.5");
  await page.goto(links.raftHomework);
  await expect(steps(page)).toHaveText([/^S2 is cut off/]);
  await isSolvedHomework(page);
});

test("0.5: a tab that returns to the lab shows its run in the same view", async ({ page, p }) => {
  await p.open();
  await loadStorage(page, "0.5");
  await page.goBack();
  await expect(p.editor()).toBeVisible();
  await expect(p.editor()).toHaveValue(/put mine 1/);
});

const inLab = (text) => has(".lab", text);

/** What each link of 0.1 shows. */
const linkChecks = {
  ...places,
  raftHomework: has(".site-header", "Homework: lesson 2"),
  raftHomeworkHandIn: isSolvedHomework,
  ownTask: has("h1", /^title (.*)/m.exec(readFileSync(join(folderOf("0.1"), "own.task"), "utf8"))[1]),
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

const isAtStep = (page) => has(".demo-caption", /^2 of /)(page);
const showsSection = (name) => (page) =>
  expect(page.getByRole("heading", { name, exact: true })).toBeInViewport();

/** What each link shows whose kind is new in 0.3. */
const addedLinkChecks = {
  bugStep: async (page) => {
    await isAtStep(page);
    await expect(page.getByRole("radio", { name: /^Right:/ })).toBeChecked();
  },
  questionStep: isAtStep,
  questionEmbed: has("html[data-figure] .demo-caption", /^2 of /),
  learn: has("main", "Invent Raft"),
  learnQuestions: showsSection("Questions"),
  learnPractice: showsSection("Practice"),
  learnBugs: showsSection("Known bugs"),
  exerciseLeaderTimeout: (page) => expect(page.getByLabel("concede: if")).toBeVisible(),
  questionMoment: async (page) => {
    await inLab("What happens when the leader crashes?")(page);
    await has(".clock", "3.120 s")(page);
    await expect(page.locator(".lab .log-table")).toBeVisible();
  },
  manyRunsOutage: (page) => expect(page.getByLabel("Metric")).toHaveValue("outage"),
  labFromFront: async (page) => {
    await page.locator(".lab").waitFor();
    await new Playground(page).useTool("Recent runs");
    await has(".version", /crash (leader|S\d)/)(page);
  },
};

for (const [release, checks] of Object.entries({ 0.1: linkChecks, 0.3: addedLinkChecks })) {
  test(`${release}: every link opens`, async ({ page }) => {
    const links = sample(release, "links");
    expect(Object.keys(checks).sort()).toEqual(Object.keys(links).sort());
    for (const [name, url] of Object.entries(links)) {
      await test.step(name, async () => {
        await visit(page, url);
        await checks[name](page);
        await expect(page.getByText(/can’t be opened|is damaged|is outdated/)).toHaveCount(0);
      });
    }
  });
}

test("0.2: links to generated logs keep their tables", async ({ page }) => {
  for (const [url, rows] of Object.entries(sample("0.2", "log-tables"))) {
    await visit(page, url);
    await hasTable(rows)(page);
  }
});
