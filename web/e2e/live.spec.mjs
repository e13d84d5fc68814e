// The lab attached to a live cluster that serves a real client.

import { serveCluster } from "./browser.mjs";
import { expect, screenshot, test } from "./fixtures.mjs";
import { stepTimeout } from "./timeout.ts";

/** Writes a key through a member's JSON gateway, as a program without a library for etcd does. */
async function put(member, key, value) {
  const [k, v] = [key, value].map((text) => Buffer.from(text).toString("base64"));
  const response = await fetch(`${member}/v3/kv/put`, {
    method: "POST",
    body: JSON.stringify({ key: k, value: v }),
    signal: AbortSignal.timeout(stepTimeout),
  });
  expect(response.status, await response.text()).toBe(200);
}

test.use({ expectedErrors: /net::ERR_/ }); // the test stops the cluster, possibly during a request

test("a live cluster shows its clients and accepts faults", async ({ page, p, servers }) => {
  const cluster = servers.add(await serveCluster());
  await p.open(cluster.page);
  await put(cluster.members[0], "color", "red");
  await expect(page.getByRole("region", { name: "Store" })).toContainText("red");

  const [old] = /S\d/.exec(await page.locator(".f-member.leader").textContent());
  await p.choose(old, "Cut off");
  await expect(p.lastStep()).toContainText(RegExp(`Cut off ${old}.*wins term`));
  await page.getByLabel("Command").fill("etcdctl put color green");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("region", { name: "Store" })).toContainText("green");
  await screenshot(page, "live");

  // Only the member that is cut off still has the old value.
  await p.choose("More for Guest", "Connect to", old);
  await page.getByLabel("Command").fill("etcdctl get color --consistency=s");
  await page.keyboard.press("Enter");
  await expect(p.card("Guest")).toContainText(`via ${old}`);
  await expect(p.verdict()).toContainText("1 stale read");

  // The past can be viewed but not changed, while the cluster keeps running.
  await page.getByRole("slider").press("Home");
  await expect(p.lastStep()).toContainText("The cluster starts");
  await p.choose("S1", "Crash");
  await expect(p.notice()).toContainText("You’re viewing the cluster’s past");
  await p.choose("To the present");
  await expect(p.button("Reconnect all")).toBeVisible();

  cluster.stop();
  await expect(p.notice()).toContainText("the cluster has stopped");
  await p.choose("Open as a scenario");
  await p.choose("Reconnect all");
  await expect(p.lastStep()).toContainText("Reconnect all");
});
