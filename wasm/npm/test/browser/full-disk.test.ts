// Runs Chromium with its profile on a small file system, and fills that up. It needs Linux and the right to mount a tmpfs
// with unshare. Unlike a full quota, a full disk also breaks the browser's own bookkeeping.
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import type { Page } from "puppeteer-core";
import { describe, expect, inject, onTestFinished, test } from "vitest";
import { chromiumPath, isFirefox, launch, newTab, openStore, reload } from "./browser.ts";

const KEYS = 20;

/** Starts a browser on its own disk, and writes KEYS keys to the store "data". */
async function openOnSmallDisk() {
  const root = mkdtempSync(path.join(tmpdir(), "castaway-disk-"));
  const [disk, script] = [path.join(root, "disk"), path.join(root, "chromium")];
  mkdirSync(disk);
  const run = `mount -t tmpfs -o size=80m tmpfs "$0" && exec "$@" --user-data-dir="$0/profile"`;
  writeFileSync(script, `#!/bin/sh\nexec unshare -rm sh -c '${run}' '${disk}' '${chromiumPath}' "$@"\n`, {
    mode: 0o755,
  });
  const browser = await launch({ executablePath: script, args: ["--disk-cache-size=1"] });
  onTestFinished(async () => {
    await browser.close();
    rmSync(root, { recursive: true });
  });

  const page = await newTab(browser, `http://127.0.0.1:${inject("ports").built}`);
  await openStore(page, "data");
  await page.evaluate(async (keys) => {
    for (let i = 0; i < keys; i++) await db.put(`k/${i}`, "x".repeat(100_000));
  }, KEYS);

  // Only the browser's mount namespace has the disk.
  const filler = `/proc/${browser.process()?.pid}/root${disk}/filler`;
  return {
    page,
    fill: () => expect(() => appendFileSync(filler, new Uint8Array(80 << 20))).toThrow("ENOSPC"),
    free: () => rmSync(filler),
  };
}

const countKeys = (page: Page) =>
  page.evaluate(async () => (await db.list({ prefix: "k/" }, { limit: 1 })).count);

const tryPut = (page: Page) => page.evaluate(() => errorOf(db.put("new", "x".repeat(100_000))));

/** Fails an update of Chromium's index, and returns the error. With a short name, a later step would crash instead. */
function breakIndex(page: Page): Promise<string> {
  return page.evaluate(async () => {
    const root = await navigator.storage.getDirectory();
    return errorOf(root.getFileHandle("x".repeat(100_000), { create: true }));
  });
}

describe.runIf(!isFirefox && process.platform === "linux")("on a full disk", () => {
  test("puts are refused, but the store can be reopened and emptied", async () => {
    const { page, fill } = await openOnSmallDisk();
    fill();
    let error = "no error";
    while (error === "no error") {
      error = await page.evaluate(() => errorOf(db.put(`more/${crypto.randomUUID()}`, "x".repeat(100_000))));
    }
    expect(error).toMatch(/^NoSpaceError/);

    await page.evaluate(() => db.close());
    await openStore(page, "data");
    expect(await countKeys(page)).toBe(KEYS);
    await page.evaluate(() => db.delete({ prefix: "more/" }).then(() => db.reclaimSpace()));
    expect([await tryPut(page), await countKeys(page)]).toEqual(["no error", KEYS]);
  });

  test("open fails instead of finding no storage, and works once there is space", async () => {
    const { page, fill, free } = await openOnSmallDisk();
    await page.evaluate(async () => {
      await db.close();
      await castaway.destroy("absent");
      // Wait until the browser has closed the worker's files, which it can't do once the index is broken.
      const store = await (
        await (await navigator.storage.getDirectory()).getDirectoryHandle("castaway")
      ).getDirectoryHandle("data");
      for (const name of ["lock", "reserve-0", "reserve-1", "reserve-2", "reserve-3"]) {
        while ((await errorOf(store.removeEntry(name))) !== "no error");
      }
    });
    fill();
    expect(await breakIndex(page)).toMatch(/^InvalidStateError/);
    expect(await page.evaluate(() => errorOf(castaway.open("data")))).toMatch(
      /^UnavailableError.*disk is full/,
    );

    free();
    await openStore(page, "data");
    expect([await countKeys(page), await tryPut(page)]).toEqual([KEYS, "no error"]);
  });

  test("the reserve rescues the browser's index, so that the store survives a reload", async () => {
    const { page, fill } = await openOnSmallDisk();
    fill();
    await breakIndex(page);
    const lookUp = () =>
      page.evaluate(() => errorOf(navigator.storage.getDirectory().then((root) => root.keys().next())));
    await expect.poll(lookUp).toBe("no error");

    await reload(page);
    await openStore(page, "data");
    expect(await countKeys(page)).toBe(KEYS);
  });

  test("a store whose reserve is used up stays readable, and accepts writes once there is space", async () => {
    const { page, fill, free } = await openOnSmallDisk();
    // Another program takes whatever the reserve releases.
    for (let start = 0; start < 6; start++) {
      fill();
      await page.evaluate(() => db.close());
      await openStore(page, "data");
      expect(await countKeys(page)).toBe(KEYS);
    }
    expect(await page.evaluate(() => errorOf(db.delete("k/0")))).toMatch(/^NoSpaceError/);

    free();
    await expect.poll(() => tryPut(page)).toBe("no error");
    expect(await countKeys(page)).toBe(KEYS);
  });
});
