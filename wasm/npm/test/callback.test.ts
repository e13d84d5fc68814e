import { promisify } from "node:util";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { withCallback } from "../src/callback.ts";

test("a promise of another realm is awaited", async () => {
  const call = withCallback(() => runInNewContext("Promise.reject('failed')"));
  await expect(promisify((done) => call((error: unknown) => done(error, undefined)))()).rejects.toBe(
    "failed",
  );
});
