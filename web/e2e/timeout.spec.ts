// limitCalls relies on a private method of Playwright, so an upgrade could silently disable it.
import { expect, test } from "@playwright/test";
import { limitCalls } from "./timeout.ts";

test("a call that would wait forever ends at the limit", async ({ playwright, page }) => {
  await page.route("**/*", () => {});
  const waits = [
    () => page.evaluate(() => new Promise(() => {})),
    () => page.locator("#absent").click({ timeout: 0 }),
    () => page.goto("http://held.invalid/", { timeout: 3_600_000 }),
  ];

  using _ = limitCalls(playwright, 100);
  for (const wait of waits) await expect(wait).rejects.toThrow("Timeout 100ms exceeded");
});
