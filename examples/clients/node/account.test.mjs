// Run with: castaway cluster -- node --test

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { balance, deposit, depositNaively } from "./account.mjs";

/** Sends a command, such as "crash leader", to the cluster. */
async function castaway(command) {
  const response = await fetch(`${process.env.CASTAWAY_URL}/command`, {
    method: "POST",
    headers: { Authorization: `Bearer ${process.env.CASTAWAY_TOKEN}` },
    body: command,
  });
  assert.ok(response.ok, await response.text());
}

beforeEach(() => castaway("end-faults"));

test("the bug: a lost response makes depositNaively pay twice", async () => {
  await castaway("when op-arrived of txn drop response");
  await depositNaively("alice", 10);
  assert.ok((await balance("alice")) >= 20);
});

test("the fix: deposit pays once", async () => {
  await castaway("when op-arrived of txn drop response");
  await deposit("bob", 10);
  assert.equal(await balance("bob"), 10);
});
