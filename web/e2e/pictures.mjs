// The pictures of the guides: pages of the playground, and the reports that the guides' examples write.
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { binary, root } from "./browser.mjs";
import { Playground } from "./playground.mjs";
import { withPalette } from "./png.mjs";
import { Site } from "./site.mjs";

const read = (...path) => readFileSync(join(root, ...path), "utf8");
const button = (page, name) => page.getByRole("button", { name });

/**
 * Each picture shows either a `url` of the playground, or the HTML file that a `command` writes to $OUT. `prepare`
 * runs before the command, and `act` uses the page. The picture is the window of the given `size`, or its part
 * `from` the top of one element `to` the bottom of another.
 */
export const pictures = {
  lab: {
    url: "lab.html",
    size: [1280, 720],
    async act(page) {
      const lab = new Playground(page);
      await lab.client("Ann", "Write pizza");
      await lab.move("5 members", "Split the network", "S1", "S2", "Cut these off");
      await lab.client("Ann", "Write sushi");
      await lab.client("Bob", "Write tacos");
    },
  },
  terminal: {
    url: "terminal.html",
    size: [1200, 660],
    async act(page) {
      const txn = 'txn <<EOF\nvalue("stock") = "19"\n\nput stock 18\n\nget stock\n\nEOF';
      const input = page.getByPlaceholder("etcdctl command");
      for (const command of ["put stock 20", "get stock", txn]) {
        await input.fill(`etcdctl ${command}`);
        await input.press("Enter");
      }
      await page.locator(".why").waitFor();
    },
  },
  logs: {
    url: "logs.html",
    size: [1280, 720],
    act: (page) => button(page, "S1, index 10: term 6, can still be lost").click(),
  },
  bug: { url: "bugs/commit-old-term.html", size: [1000, 1000], to: ".demo" },
  "raft-lesson": { url: "lessons/02-lost-write.html", size: [1100, 620] },
  exercise: {
    url: "lessons.html#exercise-counter",
    size: [1024, 600],
    async act(page) {
      await page.getByLabel("increment: then", { exact: true }).fill("put n $v+1");
      do {
        await page.locator(".story-buttons .primary-button").click();
        await new Site(page).settled();
      } while (await button(page, "Show move").count());
    },
  },
  rules: {
    url: "lessons.html#rules",
    size: [1100, 780],
    async act(page) {
      await page.getByLabel("Then grant the vote if").fill("candidate.lastIndex >= my.lastIndex");
      await button(page, "Try to break it").click();
      await page.locator(".w-evaluation").waitFor();
      await page.evaluate(() => scrollTo(0, 0));
    },
  },
  experiment: {
    url: "lab.html",
    size: [1100, 660],
    async act(page) {
      await new Playground(page).show("Many runs");
      await page.locator(".runs-passed", { hasText: "All" }).waitFor();
    },
  },
  "etcdtest-report": {
    command: "go test ./etcdtest/internal/programs/testdata/seats",
    to: ".k-history",
  },
  "explore-report": {
    command: "go test ./etcdtest/internal/programs/testdata/status",
    to: ".k-history",
  },
  "rafttest-report": {
    command:
      "go test ./rafttest/internal/guide/testdata/labs -castaway.seed=2000000000015 -castaway.faults=2,3,4",
    to: ":nth-match(.event.evidence, 3)",
  },
  grading: {
    prepare: writeSubmissions,
    command: 'go run ./rafttest/grade -no-isolation -seeds 20 -out "$OUT" "$OUT"/submissions/*',
    size: [1000, 1400],
    to: "body",
  },
  "cluster-report": {
    command: `cd examples/clients/python
      export PYTHONDONTWRITEBYTECODE=1 PYTEST_ADDOPTS='-p no:cacheprovider'
      castaway cluster --first-seed 5 --seeds 1 --out "$OUT" -- pytest -q test_bookings.py`,
    act: (page) => page.getByText("The end of the command").click(),
    from: "h2",
    to: "details[open]",
  },
  "history-report": {
    command: 'castaway check --report "$OUT/out.html" examples/histories/stale.jsonl',
    size: [760, 1400],
    to: "svg",
  },
  campaign: {
    command: 'castaway fuzz --profile disks --seeds 300 --jobs 2 --out "$OUT"',
    to: ".plot",
  },
};

/** Writes copies of a sample Raft as students' modules, each with its own mistake. */
function writeSubmissions(out) {
  const rafts = "rafttest/internal/rafts";
  const files = readdirSync(join(root, rafts), { recursive: true }).filter((file) =>
    /^(mistake|labrpc.+|mutex.+)\.go$/.test(file),
  );
  const mistakes = {
    ann: "None",
    ben: "VoteNotSaved",
    chloe: "LockHeldOverRPC",
    dmitri: "Undefined",
    farid: "VoteNotSaved",
  };
  for (const [student, mistake] of Object.entries(mistakes)) {
    const dir = join(out, "submissions", student);
    for (const file of files) {
      const code = read(rafts, file)
        .replaceAll(/github\S+\/rafts/g, "rafts")
        .replace("rafts.None", `rafts.${mistake}`);
      mkdirSync(dirname(join(dir, file)), { recursive: true });
      writeFileSync(join(dir, file), code);
    }
    writeFileSync(join(dir, "go.mod"), "module rafts\n\ngo 1.21\n");
  }
}

/** Runs a picture's command, and returns the HTML of its report. Most commands fail, as they do in the guides. */
function generateReport({ prepare, command }) {
  const out = mkdtempSync(join(tmpdir(), "castaway-"));
  try {
    prepare?.(out);
    const env = { ...process.env, OUT: out, TMPDIR: out, PATH: `${dirname(binary)}:${process.env.PATH}` };
    const { stdout, stderr } = spawnSync(command, { shell: true, cwd: root, env });
    const reports = readdirSync(out).filter((file) => file.endsWith(".html"));
    if (reports.length === 0) throw new Error(`no report from ${command}:\n${stdout}${stderr}`);
    return readFileSync(join(out, reports.length > 1 ? "index.html" : reports[0]), "utf8");
  } finally {
    rmSync(out, { recursive: true });
  }
}

/** Reports use Inter only if it is installed. This makes their pictures independent of that. */
function addInter(page) {
  return page.evaluate(
    (bytes) => void document.fonts.add(new FontFace("Inter", bytes, { weight: "400 750" })),
    new Uint8Array(readFileSync(join(root, "web/src/shared/font/inter.woff2"))),
  );
}

/** Returns the part of the page from the top of one element to the bottom of another, with a margin. */
async function clipOf(page, { from = "html", to }) {
  const margin = 12;
  const [first, last] = await Promise.all([from, to].map((s) => page.locator(s).first().boundingBox()));
  const y = Math.max(0, first.y - margin);
  return { x: 0, y, width: page.viewportSize().width, height: last.y + last.height + margin - y };
}

/** Returns a picture as a PNG. `site` is the URL of the playground. */
export async function takePicture(browser, site, picture) {
  const [width, height] = picture.size ?? [860, 1400];
  const page = await browser.newPage({
    viewport: { width, height },
    deviceScaleFactor: width < 1100 ? 1.5 : 1.25, // at least 1.5 times the width of a guide's column
    colorScheme: "light",
    reducedMotion: "reduce",
    serviceWorkers: "block",
  });
  if (picture.url) {
    await page.goto(site + picture.url, { waitUntil: "networkidle" });
    await new Site(page).settled();
  } else {
    await page.setContent(generateReport(picture));
    await addInter(page);
  }

  await picture.act?.(page);
  await page.mouse.move(0, 0);
  await page.evaluate(() => document.fonts.ready);
  await new Site(page).settled();
  const png = await page.screenshot({
    animations: "disabled",
    clip: picture.to && (await clipOf(page, picture)),
  });
  await page.close();
  return withPalette(png);
}
