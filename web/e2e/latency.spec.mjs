// A late response of the engine must not undo what the user has done in the meantime.
import { expect, test } from "./fixtures.mjs";

test("the console clears the command that was sent, but not the next one", async ({ page, p }) => {
  await p.open();
  const line = page.locator("#command");
  await p.withEngineHeld(async () => {
    await line.fill("put a 1");
    await line.press("Enter");
    await line.fill("get a");
  });
  await p.settled();
  await expect(line).toHaveValue("get a");
  await line.press("Enter");
  await expect(line).toHaveValue("");
});

test("Escape also dismisses completions that have not arrived yet", async ({ page, p }) => {
  await p.open();
  const line = page.locator("#command");
  await p.withEngineHeld(async () => {
    await line.fill("pu");
    await line.press("Escape");
  });
  await p.settled();
  await expect(line).toHaveAttribute("aria-expanded", "false");
});

for (const [outcome, text, members] of [
  ["applied", "castaway 1\nmembers 3\nrun 1s\n", 3],
  ["rejected", "castaway 1\nnonsense\n", 5],
]) {
  test(`the editor keeps what is typed while a scenario is being ${outcome}`, async ({ page, p }) => {
    await p.open();
    await p.panel("Scenario");
    const editor = page.getByRole("textbox", { name: "Scenario" });
    await p.withEngineHeld(async () => {
      await editor.fill(text);
      await editor.press("Control+Enter");
      await editor.fill(`${text}# more\n`);
    });
    await p.settled();
    await expect(page.locator(".member")).toHaveCount(members);
    await expect(editor).toHaveValue(`${text}# more\n`);
  });
}

test("a popup has the focus before the next key can arrive", async ({ page, p }) => {
  await p.open();
  await p.panel("Scenario");
  for (const button of ["#verdict-chip", "#bug-pill"]) {
    const focused = await page.locator(button).evaluate(async (element) => {
      element.click();
      await Promise.resolve(); // Preact renders in a microtask
      return document.activeElement.closest(".popup, dialog") !== null;
    });
    expect(focused, button).toBe(true);
    await page.keyboard.press("Escape");
    await p.settled();
  }
});
