// The Terminal page, with the real interpreter and the real node on the browser's storage.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root, runCastaway } from "./browser.mjs";
import { audit, expect, main, screenshot, test } from "./fixtures.mjs";
import { expectFitsWidth } from "./layout.mjs";
import { serveStatic } from "./static.mjs";

test.use({ manualClock: false, reducedMotion: "reduce", permissions: ["clipboard-read", "clipboard-write"] });

const input = (page) => page.getByRole("textbox", { name: "Command" });
const output = (page) => page.getByRole("log", { name: "Output", exact: true });
const jobs = (page) => page.locator(".job");
const keys = (page) => page.getByRole("img", { name: /^Keys by revision/ });
const button = (page, name) => page.getByRole("button", { name, exact: true });

async function open(page, url = "terminal.html") {
  await page.goto(url);
  await expect(page.locator(".intro")).toContainText(/One .*node,/);
}

/** Presses Enter, and waits until the terminal expects more input. */
async function enter(page) {
  await input(page).press("Enter");
  await expect(input(page)).not.toHaveAttribute("placeholder", "");
}

async function run(page, ...commands) {
  for (const command of commands) {
    await input(page).fill(command);
    await enter(page);
  }
}

async function paste(page, field, text) {
  await page.evaluate((t) => navigator.clipboard.writeText(t), text);
  await field.press("ControlOrMeta+v");
}

/** Clicks through a recipe. */
async function follow(page, title, steps) {
  await button(page, title).click();
  for (let step = 1; step <= steps; step++) {
    await expect(page.locator(".hint")).toContainText(`${step} of ${steps}`);
    await button(page, "Enter").click();
  }
  await expect(page.locator(".hint")).toContainText("done");
}

test("data survives a reload and a restart, until it is erased", main, async ({ page, context }) => {
  await open(page);
  await run(page, "etcdctl put color red", "put color blue", "put job build", "del job", "compaction 4");
  const figure =
    "Keys by revision. color: blue at revision 3. job: build at revision 4, deleted at revision 5. Compacted at revision 4";
  await expect(keys(page)).toHaveAccessibleName(figure);
  await page.reload();
  await expect(keys(page)).toHaveAccessibleName(figure);
  await expect(page.locator(".k-discarded")).toHaveCount(1);
  await button(page, "Read at revision 4").click();
  await enter(page);
  await expect(output(page).locator(".stdout")).toHaveText(["color", "blue", "job", "build"]);

  // A watch outlasts a restart, and sees the writes of another tab.
  await run(page, "etcdctl watch color");
  await expect(jobs(page)).toContainText("watching");
  const second = await context.newPage();
  await open(second);
  await button(page, "Restart").click();
  await expect(output(page)).toContainText("The node has restarted");
  await run(second, "etcdctl put color green");
  await expect(jobs(page).locator(".line > span")).toHaveText(["PUT", "color", "green"]);
  await expect(keys(page)).toHaveAccessibleName(/green at revision 6/);

  await button(page, "Erase").click();
  await audit(page, "the question before erasing");
  await page.keyboard.press("Enter"); // the default is to keep the data
  await run(page, "clear", "get color --print-value-only");
  await expect(output(page).locator(".stdout")).toHaveText(["green"]);
  await button(page, "Erase").click();
  await Promise.all([page.waitForEvent("download"), button(page, "Download them first").click()]);
  await button(page, "Erase everything").click();
  await expect(output(second)).toContainText("Another tab has erased the store");
  for (const tab of [page, second])
    await expect(tab.locator(".empty")).toContainText("is empty at revision 1.");
});

test("a downloaded store loads elsewhere, and replaces data only with permission", async ({
  page,
  other,
}) => {
  const load = async (tab, buffer) => {
    const [chooser] = await Promise.all([tab.waitForEvent("filechooser"), button(tab, "Load").click()]);
    await chooser.setFiles({ name: "my.snapshot", mimeType: "application/octet-stream", buffer });
  };
  await open(page);
  await run(page, "put color red", "put color blue", "lease grant 6000", "snapshot save a.db");
  await expect(output(page)).toContainText("use Download and Load");
  const [file] = await Promise.all([page.waitForEvent("download"), button(page, "Download").click()]);
  const snapshot = readFileSync(await file.path());
  const restored = test.info().outputPath("restored");
  runCastaway(["restore", await file.path(), "--exact-copy", "--data-dir", restored]);
  const figure = "Keys by revision. color: red at revision 2, blue at revision 3";

  await open(other.page);
  await load(other.page, snapshot);
  await expect(keys(other.page)).toHaveAccessibleName(figure);
  await expect(other.page.locator(".lease")).toHaveCount(1);

  await run(page, "put mine 1");
  const second = await page.context().newPage();
  await open(second);
  const withAuthentication = readFileSync(join(root, "testdata/stored/0.1/stores/protected/export"));
  const fromEtcd = readFileSync(join(root, "testdata/stored/0.1/stores/open/etcd.db"));
  for (const [bad, reason] of [
    [snapshot.subarray(0, -3), /damaged/],
    [withAuthentication, /authentication/],
    [fromEtcd, /didn’t come from this page’s Download button.*castaway restore/],
    [Buffer.from("hello"), /didn’t come from/],
    [Buffer.alloc(0), /didn’t come from/],
  ]) {
    await run(page, "clear");
    await load(page, bad);
    await expect(output(page)).toContainText("my.snapshot can’t be loaded");
    await expect(output(page)).toContainText(reason);
  }
  await load(page, snapshot);
  await expect(button(page, "Keep it")).toBeFocused();
  await audit(page, "the question before replacing");
  await screenshot(page, "terminal-replace");
  await page.keyboard.press("Enter");
  await run(page, "clear", "get mine --print-value-only");
  await expect(output(page).locator(".stdout")).toHaveText(["1"]);

  // A temporary node shares nothing with the other tabs, so it neither sends nor gets a notice.
  const scratch = await page.context().newPage();
  await open(scratch, "terminal.html#run=help");
  await load(scratch, snapshot);
  await expect(output(scratch)).toContainText("Loaded my.snapshot.");

  await page.setViewportSize({ width: 360, height: 700 });
  await load(page, snapshot);
  await button(page, "Replace it").click();
  await expect(output(page)).toContainText("Loaded my.snapshot.");
  await expect(keys(second)).toHaveAccessibleName(/Compacted at revision \d{13,14}$/);
  const jump = Number((await keys(second).getAttribute("aria-label")).match(/\d+$/)[0]);
  const history = `color: red at revision ${jump + 1}, blue at revision ${jump + 2}`;
  const raised = `Keys by revision. ${history}. Compacted at revision ${jump}`;
  await expect(keys(second)).toHaveAccessibleName(raised);
  await expectFitsWidth(page);
  await screenshot(page, "terminal-loaded-360");

  const notices = (tab) => output(tab).getByText("Another tab");
  await expect(notices(second)).toHaveText(["Another tab has replaced the store with my.snapshot."]);
  for (const tab of [page, scratch]) await expect(notices(tab)).toHaveCount(0);
  await screenshot(second, "terminal-replaced");
  await second.setViewportSize({ width: 360, height: 700 });
  await expectFitsWidth(second);
  await screenshot(second, "terminal-replaced-360");

  await page.reload();
  await expect(keys(page)).toHaveAccessibleName(raised);
});

test("the recipes, by mouse", async ({ page }) => {
  await open(page);
  await audit(page, "the empty terminal");
  await run(page, "put demo/stock 1"); // the recipes must leave this key alone
  await follow(page, "Compare-and-swap", 4);
  await expect(output(page).getByText(/^(SUCCESS|FAILURE)$/)).toHaveText(["SUCCESS", "FAILURE", "SUCCESS"]);
  await expect(output(page)).toContainText("the mod revision of demo2/stock is 4, not 3");
  await expect(keys(page)).toHaveAccessibleName(/18 at revision 5/);
  await expect(page.locator(".why")).toHaveCount(0); // the last transaction has succeeded
  await run(page, `txn --compare 'mod("demo2/stock") = "4"' --else 'get demo2/stock'`);
  await expect(page.locator(".why")).toContainText(
    /expected4≠actual5.*no new revision.*only get demo2\/stock ran/,
  );
  await page.getByRole("button", { name: /^demo2\/stock = 19/ }).hover();
  await expect(page.locator(".k-target:hover")).toHaveText(
    /create revision 3 mod revision 4 version 2 lease none/,
  );

  await follow(page, "Read the past", 5);
  await expect(output(page).getByText(/^(red|blue)$/)).toHaveText(["red", "blue"]);

  await follow(page, "Lock", 3);
  await expect(jobs(page)).toContainText(["holding", "waiting"]);
  await expect(page.locator(".lease")).toHaveCount(2);
  await audit(page, "two locks");
  await screenshot(page, "terminal");
  await jobs(page).first().getByRole("button", { name: /^Stop/ }).click();
  await expect(jobs(page).last()).toContainText("holding");
  await expect(page.locator(".lease")).toHaveCount(1);

  await run(page, "clear", "get demo/stock --print-value-only", "get demo/stock --rev=2 --print-value-only");
  await expect(output(page).locator(".stdout")).toHaveText(["1", "1"]);

  await page.setViewportSize({ width: 320, height: 640 });
  await page.emulateMedia({ colorScheme: "dark" });
  await expectFitsWidth(page);
  await audit(page, "a narrow, dark terminal");
});

test("a lease is listed until it ends, and takes its keys along in one revision", async ({ page }) => {
  await open(page);
  await run(page, "etcdctl watch --prefix ''", "id=$(etcdctl lease grant 6000 | cut -d' ' -f2)");
  await run(page, "put a 1 --lease=$id", "put b 2 --lease=$id");
  await expect(page.locator(".lease")).toContainText(/for the keys a and b\d+ of 6000 s left/);
  await run(page, "lease revoke $id");
  await expect(keys(page)).toHaveAccessibleName(
    /2, deleted at revision 4\. b: 2 at revision 3, deleted at revision 4/,
  );
  await expect(jobs(page).getByText("DELETE")).toHaveCount(2);
  await input(page).press("Control+c");
  await expect(jobs(page)).toContainText("stopped");
});

for (const viewport of [
  { width: 1280, height: 800 },
  { width: 390, height: 664 },
]) {
  test.describe(`at a width of ${viewport.width}`, () => {
    test.use({ viewport });

    test("the second terminal shows the newest job's last event", async ({ page }) => {
      const pane = page.getByRole("region", { name: "Terminal 2" });
      await open(page);
      await follow(page, "Lock", 3);
      await run(page, "watch a", "watch b", "watch c");
      await expect(jobs(page)).toHaveCount(5);
      await jobs(page).first().scrollIntoViewIfNeeded();

      await run(page, "watch leader");
      await expect(jobs(page).nth(5)).toContainText("watching");
      await run(page, "put leader A", "del leader");
      await expect(pane).toContainText("DELETE");
      await pane.evaluate((element) => element.scrollIntoView({ block: "center" }));
      await expect(pane.getByText("DELETE")).toBeInViewport({ ratio: 1 });
      await expect(jobs(page).last().locator(".job-head")).toBeInViewport({ ratio: 1 });
      await screenshot(page, `terminal-jobs-${viewport.width}`);
    });

    test("a table scrolls instead of wrapping, and similar keys have different labels", async ({ page }) => {
      const table = output(page).locator(".table");
      const folder = "/registry/apiextensions.k8s.io/customresourcedefinitions/services";
      await open(page);
      await run(page, `put ${folder}/orders/config 1`, `put ${folder}/payments/config 2`);
      await expect(keys(page).locator(".k-name")).toHaveText([/orders/, /payments/]);

      await run(page, "endpoint status -w table");
      await expect(table.locator(".line")).toHaveCount(5);
      const rowsOf = (spans) => spans.map((span) => span.getClientRects().length);
      expect(await table.locator(".line > span").evaluateAll(rowsOf)).toEqual([1, 1, 1, 1, 1]);
      await expectFitsWidth(page);
      await audit(page, "a table");
      await screenshot(page, `terminal-table-${viewport.width}`);
      await table.press("ArrowRight");
      await expect.poll(() => table.evaluate((element) => element.scrollLeft)).toBeGreaterThan(0);
    });
  });
}

test("a key expires with its lease, and a recipe stops if that comes too early", async ({ page }) => {
  // Without storage, the node runs in the page and reads the page's clock. That clock only moves in `elapse`.
  await page.addInitScript(() => {
    delete StorageManager.prototype.getDirectory;
    const { setTimeout } = globalThis;
    let now = 0;
    performance.now = () => now;
    Date.prototype.getTime = () => Date.UTC(2030, 0) + now;
    globalThis.setTimeout = (callback, ms = 0) => setTimeout(callback, Math.min(ms, 4));
    globalThis.elapse = (ms) => {
      now += ms;
    };
  });
  const elapse = (ms) => page.evaluate((ms) => globalThis.elapse(ms), ms);
  const lease = page.locator(".lease");
  const events = jobs(page).first().locator(".line > span");
  await open(page);
  await follow(page, "Expiring key", 4);
  await expect(output(page)).toContainText("remaining(30s), attached keys([demo/leader])");
  await elapse(28_600);
  await expect(lease).toHaveText(/for the key demo\/leader1 of 30 s left/);
  await expect(keys(page)).toHaveAccessibleName(/leader: A at revision 2(?!.*deleted)/);
  await expect(events).toHaveText(["PUT", "demo/leader", "A"]);
  await elapse(2000);
  await expect(events).toHaveText(["PUT", "demo/leader", "A", "DELETE", "demo/leader", ""]);
  await expect(keys(page)).toHaveAccessibleName(/leader: A at revision 2, deleted at revision 3/);
  await expect(lease).toHaveCount(0);

  await button(page, "Expiring key").click();
  await expect(page.locator(".hint")).toContainText("1 of 4");
  await enter(page);
  await enter(page);
  await expect(lease).toHaveText(/without keys30 of 30 s left/);
  // This expiry creates no output, so the figures must notice it by themselves.
  await elapse(31_000);
  await expect(lease).toHaveCount(0);
  await enter(page);
  await expect(output(page).locator(".stderr").last()).toContainText("requested lease not found");
  await expect(page.locator(".hint")).toContainText("Expiring key, stopped at step 3.");
  await expect(input(page)).toHaveValue("");
});

test("a pasted tutorial, the keys of a shell, and copying", async ({ page }) => {
  await open(page);
  const tutorial =
    "$ ETCDCTL_API=3 etcdctl --endpoints=localhost:2379 \\\n  put foo bar\nOK\n$ etcdctl get foo\nfoo\nbar";
  await paste(page, input(page), tutorial);
  await enter(page);
  await expect(output(page).locator(".stdout > span")).toHaveText(["OK", "foo", "bar"]);
  await expect(output(page).locator(".notice")).toHaveText([/skipped.*: OK$/, /skipped.*: foo and 1 more$/]);

  await run(page, "clear", "put a 1\nget a");
  await expect(output(page)).toContainText("revision 3");
  await expect(output(page).locator(".stdout > span")).toHaveText(["OK", "a", "1"]);
  await output(page).selectText();
  await page.keyboard.press("ControlOrMeta+c");
  expect((await page.evaluate(() => navigator.clipboard.readText())).trim()).toBe("put a 1\nOK\nget a\na\n1");

  await input(page).fill("etcdctl compac");
  await input(page).press("Tab");
  await expect(input(page)).toHaveValue("etcdctl compaction ");
  await input(page).press("ArrowUp");
  await expect(input(page)).toHaveValue("put a 1\nget a");
  await input(page).press("ArrowDown");
  await expect(input(page)).toHaveValue("etcdctl compaction ");
  await input(page).press("Control+c");
  await expect(input(page)).toHaveValue("");
  await input(page).press("Tab");
  await expect(input(page)).not.toBeFocused();

  await run(page, "etcdctl txn -i", 'value("a") = "2"', "", "", "get a", "");
  await expect(output(page).locator(".failed")).toHaveText("FAILUREthe value of a is 1, not 2");
  await run(page, "etcdctl txn -i");
  await input(page).press("Control+C"); // as with Caps Lock
  await expect(input(page)).toHaveAttribute("placeholder", /etcdctl command/);

  await run(page, "etcdctl lease grant 600", "etcdctl put b 1 --lease=32695410dcc0ca06");
  await expect(output(page).locator(".stderr").last()).toContainText("requested lease not found");
  await output(page).getByRole("button").last().click();
  await enter(page);
  await expect(page.locator(".lease")).toContainText("for the key b");
});

test("a lesson's commands run on an empty node of their own", async ({ page }) => {
  await open(page);
  await run(page, "put n saved");
  await page.goto("lessons.html#cas-1-missing-pizza");
  const steps = [
    "Ann:",
    "Bob:",
    "Ann:",
    "Bob:",
    "Find a fix",
    "sees no change",
    "start over",
    "Attack",
    "Keep",
    "etcdctl",
  ];
  for (const name of steps) await page.getByRole("button", { name }).click();
  await page.getByRole("link", { name: "Open in the Terminal" }).click();
  for (const step of [1, 2, 3, 4]) {
    await expect(page.locator(".hint")).toContainText(`${step} of 4`);
    await enter(page);
  }
  await expect(output(page).getByText(/^(SUCCESS|FAILURE)$/)).toHaveText(["FAILURE"]);
  await page.getByRole("link", { name: "Open your own node" }).click();
  await expect(keys(page)).toHaveAccessibleName("Keys by revision. n: saved at revision 2");
});

test("without storage, and from a single file, the node runs in memory", async ({ page }) => {
  await page.addInitScript(() => delete StorageManager.prototype.getDirectory);
  for (const url of ["terminal.html", `file://${join(root, "bin", "site", "castaway.html")}#terminal`]) {
    await open(page, url);
    await expect(page.getByRole("alert")).toContainText("Nothing is saved");
    await run(page, "put a 1");
    await expect(keys(page)).toHaveAccessibleName(/a: 1 at revision 2/);
  }
});

test("the lab takes a tutorial's commands", async ({ page, p }) => {
  await p.open();
  const text = "$ ETCDCTL_API=3 etcdctl --endpoints=$ENDPOINTS put \\\n  mine 1\nOK\n$ etcdctl get mine\n";
  await paste(page, page.getByLabel("Command"), text);
  await p.key("Enter");
  await p.rest();
  await expect(p.lastStep()).toContainText("returns mine = 1 to Ann");
  for (const line of ["etcdctl txn --interactive", 'value("mine") = "1"', "", "put mine 2", "", ""])
    await p.type(line);
  await expect(p.headline()).toHaveText("Every member has mine = 2.");
});

test.describe(() => {
  test.use({ serviceWorkers: "allow" });

  test("its modules are cached for offline use, but only after a visit", async ({ page, servers }) => {
    const server = servers.add(await serveStatic(join(root, "bin", "site"), "/some/where/"));
    const cachedModules = () =>
      page.evaluate(async () => {
        await navigator.serviceWorker.ready;
        const requests = await (await caches.open((await caches.keys())[0])).keys();
        const onDemand = /(\w+)-.{8}(\.wasm)$|(terminal|node-worker)-.{8}(\.js)$/;
        return requests.flatMap(({ url }) => url.match(onDemand)?.slice(1).join("") ?? []).sort();
      });
    await page.goto(`${server.url}learn.html`);
    expect(await cachedModules()).toEqual([]);
    await open(page, `${server.url}terminal.html`);
    await run(page, "put a 1");
    await expect.poll(cachedModules).toEqual(["node-worker.js", "node.wasm", "terminal.js", "terminal.wasm"]);
    server.stop();
    await page.reload();
    await expect(keys(page)).toHaveAccessibleName(/a: 1 at revision 2/);
  });
});
