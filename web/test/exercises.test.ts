import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import type { Command, Reply } from "../src/engine/task-types";
import { Attempt } from "../src/exercises/attempt";
import { exerciseFile, exercises, goTestUrl } from "../src/exercises/catalog";
import { decodeTask, encodeTask, maxTaskBytes } from "../src/exercises/link";

/** Returns an open attempt whose engine responds only when the test tells it to. */
async function openAttempt() {
  const calls: { op: Command["op"]; resolve: (reply: Reply) => void }[] = [];
  const attempt = new Attempt(
    exerciseFile("test", ""),
    ({ op }) => new Promise((resolve) => calls.push({ op, resolve })),
  );
  const respond = async (reply: Reply) => {
    calls.shift()?.resolve(reply);
    await Promise.resolve();
  };
  void attempt.open();
  await respond({ exercise: { title: "", blanks: [{ name: "t", note: "" }] } });
  return { attempt, calls, respond };
}

const running: Reply = { result: { status: "running", headline: "", remark: "1,000 states" } };
const passed: Reply = { result: { status: "passed", headline: "All pass" } };

test("a long check continues until it is cancelled", async () => {
  const { attempt, calls, respond } = await openAttempt();
  void attempt.check();
  await respond(running);
  expect([attempt.progress.value, calls.map((c) => c.op)]).toEqual(["1,000 states", ["continue"]]);
  attempt.cancel();
  await respond(running);
  expect([attempt.checking.value, attempt.result.value, calls]).toEqual([false, null, []]);
});

test("a pass does not count for an answer that was edited during the check", async () => {
  const { attempt, respond } = await openAttempt();
  void attempt.check();
  attempt.replace(0, ["mod(n) = 0"]);
  await respond(passed);
  expect(attempt.result.value).toBeNull();
  void attempt.check();
  await respond(passed);
  expect([attempt.result.value?.status, attempt.outdated.value]).toEqual(["passed", false]);
});

test("a mistake stays with its line when lines are added above it", async () => {
  const { attempt, respond } = await openAttempt();
  void attempt.check();
  await respond({ mistakes: [0, 2].map((line) => ({ line, text: "wrong" })) });
  attempt.replace(0, ["a", "b"]);
  expect(attempt.mistakes.value.map((m) => attempt.lines.value[m.line]?.part)).toEqual(["else"]);
});

test("a link restores its task, unless it is cut off or inflates beyond the limit", async () => {
  const source = "title Zählen\nabout A’s turn";
  const encoded = await encodeTask(source);
  expect(await decodeTask(encoded)).toBe(source);
  expect(await decodeTask(encoded.slice(0, -4))).toBeNull();
  expect(await decodeTask("%")).toBeNull();
  expect(await decodeTask(await encodeTask("x".repeat(maxTaskBytes + 1)))).toBeNull();
});

test("each built-in exercise links to a Go test, and no other does", () => {
  for (const file of exercises) {
    expect(existsSync(goTestUrl(file).replace(/.*\/main\//, "../")), file.name).toBe(true);
  }
  expect(goTestUrl(exerciseFile("own-1234", ""))).toBe("");
});
