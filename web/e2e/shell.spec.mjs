// How runs get into and out of the lab: the editor, files, links, reloads, embeds, and hostile input.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root, runCastaway, servePlayground } from "./browser.mjs";
import { audit, expect, interceptEngine, test } from "./fixtures.mjs";

const faultFree = "castaway 1\nmembers 3\nseed 5\nrun 10s\n";
const castaway = (input, ...args) => runCastaway([...args, "-"], input);

/** Opens a file through the file picker. */
async function openFile(p, content) {
  const picker = p.page.waitForEvent("filechooser");
  await p.button("More").click();
  await p.button("Open a file", p.page.locator(".menu")).click();
  await (await picker).setFiles({
    name: "my.scenario",
    mimeType: "text/plain",
    buffer: Buffer.from(content),
  });
}

async function expectResponsive(p) {
  await p.type("put works yes");
  await expect(p.lastStep()).toContainText("OK");
}

test("editor: shows the moves, names the line of an error, and runs a change", async ({ page, p }) => {
  await p.open();
  await p.move("S2", "Crash");
  await p.show("Scenario");
  const text = await p.editor().inputValue();
  await p.edit(text.replace("crash S2", "crush S2"));
  const line = text.split("\n").findIndex((l) => l.includes("crash S2")) + 1;
  await expect(page.locator(".inline-error")).toContainText(RegExp(`line ${line}, column .*crush`));
  await audit(page, "an error in the scenario", "main");
  await p.choose("Discard your changes");
  await expect(p.editor()).toHaveValue(text);

  await p.edit(text.replace("crash S2", "crash S4"));
  await expect(p.story()).toContainText("Crash S4");
  await p.show("Scenario");
  const seed = Number(/^seed (\d+)/m.exec(text)[1]);
  await p.choose("Another seed");
  await expect(p.editor()).toHaveValue(RegExp(`^seed ${seed + 1}$`, "m"));

  await p.withEngineHeld(async () => {
    await p.button("Run this text").click();
    await p.editor().fill("typed meanwhile");
  });
  await p.settled();
  await expect(p.editor()).toHaveValue("typed meanwhile");
});

test("files: castaway run has the visit's hash, and the other exports are valid", async ({ page, p }) => {
  await p.open();
  await p.ask("Can two clients hold one lock?");
  const save = async (item) => {
    const [download] = await Promise.all([page.waitForEvent("download"), p.choose("Share", item)]);
    return readFileSync(await download.path());
  };
  expect(String(await save("Save the picture as SVG"))).toMatch(/<svg.*S5/s);
  expect(String(await save("Save the picture as PNG"))).toMatch(/^.PNG/);
  expect(JSON.parse(castaway(await save("Save the history"), "check", "--json")).result).toBe("linearizable");

  await page.getByRole("slider").press("End");
  await p.show("Scenario");
  const hash = await page.locator(".scenario .soft code").textContent();
  expect(castaway(await save("Save as a scenario"), "run")).toContain(hash);
});

test("files: castaway play FILE opens one, and so does the picker", async ({ p, servers }) => {
  const file = join(root, "examples", "split-minority.scenario");
  await p.open(`${servers.add(await servePlayground(file)).url}lab.html#file`);
  await p.show("Scenario");
  await expect(p.editor()).toHaveValue(readFileSync(file, "utf8"));
  await p.startOver();
  await p.move("S2", "Crash");
  const run = await p.summary();
  await openFile(p, faultFree);
  await expect(p.button("3 members")).toBeVisible();
  await p.choose("Back to your run");
  expect(await p.summary()).toEqual(run);
});

test("the visitor's run survives a link from another page, and a reload", async ({ page, p }) => {
  await p.open();
  await p.move("S2", "Crash");
  const run = await p.summary();
  await page.goto("bugs.html#vote-not-persisted");
  await page.getByRole("link", { name: "Open in the lab" }).click();
  await p.choose("Replay without it");
  await page.reload();
  await p.choose("Back to your run");
  expect(await p.summary()).toEqual(run);
  await p.choose("Back to your run");
  await expect(p.button("3 members")).toBeVisible();
});

test("a malformed link or file shows an error, and the visitor's run survives", async ({ page, p }) => {
  await p.open();
  await p.move("S2", "Crash");
  const run = await p.summary();
  const expectError = async (message) => {
    await expect(p.notice()).toContainText(message);
    await p.notice().getByRole("button").click();
    expect(await p.summary()).toEqual(run);
  };

  const links = [
    "2.",
    "3.AAAAAAAA",
    "99999999999999999999.x",
    "2.%00%ff</script>",
    `2.${"A".repeat(150_000)}`,
  ];
  for (const link of links) {
    await page.goto(`lab.html#s=${link}`);
    await expectError("The link can’t be opened");
  }
  await page.goto("./#s=2.AAAA", { waitUntil: "commit" });
  await expectError("The link can’t be opened");

  for (const [content, message] of [
    [[0x0a, 0x4a, 0xe9], /line 2: not UTF-8 text.*save the file as UTF-8/],
    [[...Buffer.from("\ufeffcastaway 1\r\nJosé\r\n", "utf16le")], /line 2.*unknown word "José"/],
    ["#".repeat(5 << 20), "at most 4 MiB"],
    ["castaway 9\nrun 1s\n", "version"],
    [`castaway 1\n${"#\n".repeat(250_000)}run 1s\n`, "longer than"],
    ["castaway 1\n</script><script>alert(1)</script>\nrun 1s\n", /line 2.*<\/script>/],
  ]) {
    await openFile(p, content);
    await expectError(message);
  }
});

test("a link's commands end, its text is never markup, and it opens no database", async ({ page, p }) => {
  const text = `castaway 1
at 1ms say '<img src=x onerror=alert(1)><u>x</u>'
# at 1s type Ann "while true; do :; done"
# at 2s type Ann "put '<script>alert(1)</script>' '</script><u>x</u>'"
run 3s
`;
  await p.open(`lab.html${castaway(text, "link").trim()}&at=3s`);
  await expect(p.story()).toContainText(/<img.*stopped after 10000 commands.*<\/script>.*OK/s);
  await expect(page.locator("#app :is(script, img, u)")).toHaveCount(0);
  expect(await page.evaluate(() => indexedDB.databases())).toEqual([]);
  expect(page.workers()).toHaveLength(1);
});

test("a link can be copied, and can hide the scenario", async ({ page, p, other, context }) => {
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await p.open();
  await p.move("S2", "Crash");
  await p.choose("Share");
  await page.getByLabel("hide the scenario").check();
  await p.menu("Copy the link");
  await expect(page.getByText("Copied.")).toBeVisible();
  await other.open(await page.evaluate(() => navigator.clipboard.readText()));
  await expect(other.lastStep()).toContainText("Crash S2");
  expect(await other.share()).toContain("&hide=scenario");

  await other.choose("View:");
  await expect(other.page.locator(".menu .item")).toHaveText([
    /^Cluster/,
    /^Members/,
    /^Space-time/,
    /^Many runs/,
  ]);
  await other.menu("Many runs");
  await expect(other.button("Table")).toBeVisible();
  await expect(other.button("Edit variants")).toHaveCount(0);
  expect(await other.share()).toContain("&hide=scenario");
});

test("a link stays at the shared moment, even if nothing is in progress there", async ({ p, other }) => {
  await p.open();
  await p.client("Ann", "Write pizza");
  await p.choose("Enlarge the logs");
  await p.choose("Pause");
  const clock = await p.clock().textContent();
  await other.open(await p.share());
  await other.runFrames(10);
  await expect(other.clock()).toHaveText(clock);
  await expect(other.button("Enlarge the cluster")).toBeVisible();

  await other.choose("Play");
  await other.runFrames(10);
  await expect(other.clock()).not.toHaveText(clock);
});

test("a link to a question keeps its moment, and hides the scenario even in an open lab", async ({
  page,
  p,
  other,
}) => {
  await p.open("lab.html#q=failover");
  for (let i = 0; i < 3; i++) await p.choose("Step");
  const [story, , clock] = await p.summary();
  await p.choose("Share");
  await page.getByLabel("hide the scenario").check();
  const link = await page.getByRole("textbox", { name: "Link" }).inputValue();

  await other.open();
  await Promise.all([
    other.page.waitForEvent("load"),
    other.page.evaluate((url) => location.assign(url), link),
  ]);
  await expect(other.story()).toHaveText(story);
  await other.runFrames(10);
  await expect(other.clock()).toHaveText(clock);
  await other.choose("View:");
  await expect(other.page.locator(".menu .item").last()).toContainText("Many runs");
});

test("reload: keeps a draft", async ({ p }) => {
  await p.open();
  await p.show("Scenario");
  await p.editor().fill("# a thought");
  await p.open();
  await p.show("Scenario");
  await expect(p.editor()).toHaveValue("# a thought");
});

test("embedded: honours the embed, at and keys parameters", async ({ page, p }) => {
  await page.setViewportSize({ width: 900, height: 600 });
  await p.open(`lab.html?embed=cluster,timeline&at=1.3s&keys=off${castaway(faultFree, "link").trim()}`);
  await expect(p.clock()).toContainText("1.3");
  await expect(page.locator("header, .story, .verdict, .pane, .rules")).toHaveCount(0);
  await p.key("b");
  await expect(page.locator(".blank")).toHaveCount(0);
  await audit(page, "embedded");

  await p.open("lab.html?embed=cluster,logs,store,history,verdict,rules");
  for (const name of ["Newest log", "No requests to check yet", "Requests", "Enlarge the logs"])
    await expect(p.button(name)).toBeVisible();

  await p.open("lab.html?embed=console,leases,verdict,messages");
  await expectResponsive(p);
  await expect(p.verdict()).toContainText("Linearizable");
  await expect(page.getByRole("region", { name: "Store" })).toContainText("works");
  await p.choose("Space-time");
  await expect(page.locator(".spacetime .f-message").last()).toBeVisible();
});

test("runs with an engine that was not slimmed", async ({ page, p }) => {
  // The build uses this engine if tools/slim does not recognize the output of a new version of Go.
  const whole = { path: join(root, "bin", "wasm", "castaway.wasm"), contentType: "application/wasm" };
  await page.route("**/castaway-*.wasm", (route) => route.fulfill(whole));
  await expectResponsive(await p.open());
});

test.describe(() => {
  test.use({ expectedErrors: /404/ });

  test("reports an engine that fails to load", async ({ page }) => {
    await page.route("**/castaway-*.wasm", (route) => route.fulfill({ status: 404 }));
    await page.goto("lab.html");
    await expect(page.locator(".engine-alert")).toContainText("couldn’t be loaded (status 404)");
  });
});

test("an engine that crashes or hangs can be started again", async ({ page, p }) => {
  await interceptEngine(page, (engine, command) => {
    if (command.includes("# crash")) throw new Error("out of memory");
    while (command.includes("# hang"));
    return engine(command);
  });
  const restart = async (reason) => {
    await expect(page.getByRole("alert")).toContainText(reason);
    await Promise.all([page.waitForEvent("load"), page.getByRole("button", { name: "Start again" }).click()]);
    await expectResponsive(p);
  };
  await p.open();
  await openFile(p, `${faultFree}# crash\n`);
  await restart("out of memory");
  await openFile(p, `${faultFree}# hang\n`);
  for (const name of ["Stop here", "Force stop"]) await page.getByRole("button", { name }).click();
  await restart("it was stopped");
});

for (const url of ["./", "lab.html"]) {
  test(`a panic on ${url} gives a message and a link to the run`, async ({ page, p, other }) => {
    // The engine's side is TestPanic in wasm/internal/lab/session.
    await interceptEngine(page, (engine, command) => {
      const frame = engine(command);
      if (!command.includes('"play"')) return frame;
      const { link } = JSON.parse(engine(`{"kind":"share"}`)).result;
      return JSON.stringify({
        result: { panicked: true, link, problem: { text: "this is a bug in Castaway" } },
      });
    });
    await page.goto(url);
    await p.runUntilShown("[role=alert]", "this is a bug in Castaway");
    await other.open(await page.getByRole("link", { name: "link to the run" }).evaluate((a) => a.href));
    await expect(other.page.locator("body")).not.toContainText("can’t be opened");
    await expect(other.page).toHaveURL(/lab\.html#s=2\./);
  });
}

test("castaway.html runs from a file, alone", async ({ p, context }) => {
  const file = `file://${join(root, "bin", "site", "castaway.html")}`;
  const requests = [];
  context.on("request", (request) => requests.push(request.url()));
  await p.open(`${file}#lab`);
  await expectResponsive(p);
  expect(await p.share()).toMatch(/castaway\.html#s=2\./);
  expect(requests.filter((r) => !r.startsWith(file) && !/^(blob|data):/.test(r))).toEqual([]);
});
