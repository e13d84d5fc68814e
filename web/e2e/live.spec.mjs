// The lab attached to a live cluster that serves a real client.

import { serveCluster } from "./browser.mjs";
import { expect, screenshot, test } from "./fixtures.mjs";

/** Writes a key through a member's JSON gateway, as a program without a library for etcd does. */
async function put(member, key, value) {
  const [k, v] = [key, value].map((text) => Buffer.from(text).toString("base64"));
  const response = await fetch(`${member}/v3/kv/put`, {
    method: "POST",
    body: JSON.stringify({ key: k, value: v }),
  });
  expect(response.status, await response.text()).toBe(200);
}

test.use({ expectedErrors: /net::ERR_/ }); // the test stops the cluster, possibly during a request

test("a live cluster shows its clients and accepts faults", async ({ page, p, servers }) => {
  const cluster = servers.add(await serveCluster());
  await p.open(cluster.page);
  await expect(page.locator(".member.leader")).toBeVisible();
  await put(cluster.members[0], "color", "red");
  await expect(page.locator(".client", { hasText: "c1" })).toBeVisible();
  await expect(await p.eventLog()).toContainText("c1: put color red");

  const old = await p.leader();
  await p.pick(old, "Isolate");
  await expect(page.locator(`.member.leader:not(.isolated):not(#member-${old})`)).toBeVisible();
  const next = await p.leader();
  await put(cluster.members[next - 1], "color", "green");
  await expect(await p.eventLog()).toContainText("put color green");
  await screenshot(page, "live");

  // The past can be viewed but not changed, while the cluster keeps running.
  await p.pause();
  await p.press("Home");
  await expect(p.slider()).toHaveAttribute("aria-valuenow", "0");
  await p.pick(1, "Crash");
  await expect(page.locator(".notice")).toContainText("The cluster has moved on");
  await expect(p.slider()).toHaveAttribute("aria-valuenow", "0");
  await page.getByRole("button", { name: "To the present" }).click();
  await expect(page.locator(".live")).toBeVisible();
  await expect(page.locator(`#member-${old}.isolated`)).toBeVisible();

  cluster.stop();
  await expect(page.getByText("the cluster has stopped")).toBeVisible();
  await page.getByRole("button", { name: "Open as a scenario" }).click();
  await p.panel("Scenario");
  await expect(page.getByRole("button", { name: "Share", exact: true })).toBeVisible();
  await p.pick(old, "Heal its links");
  await expect(page.locator(`#member-${old}:not(.isolated)`)).toBeVisible();
});
