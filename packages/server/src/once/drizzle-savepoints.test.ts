import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { DrizzleSavepoints } from "./drizzle-savepoints.ts";

/* test/peers/extended/orm-transactions.test.ts has the real Drizzle. */

/** Records batches of statements. Those of one batch, separated by `&`, are sent at once. */
async function isAmbiguous(...batches: string[]): Promise<boolean> {
  const savepoints = new DrizzleSavepoints();
  for (const batch of batches) {
    for (const text of batch.split(" & ")) {
      savepoints.record(text, text === "failing" ? Promise.reject(new Error("Duplicate key")) : Promise.resolve());
    }
    await turn();
  }
  return savepoints.hasAmbiguousRollback;
}

const [open, release, rollBack] = ["savepoint sp1", "release savepoint sp1", "rollback to savepoint sp1"];

for (const batches of [
  [`${open} & ${open}`, rollBack],
  [`${open} & ${open}`, release, rollBack],
  [`${open} & ${open}`, rollBack, release],
  [open, open, `insert & ${rollBack}`],
  [open, `insert & ${open}`, rollBack],
  ["savepoint sp12 & savepoint sp12", "rollback to savepoint sp12"],
]) {
  test(`a rollback is ambiguous after: ${batches.join(" | ")}`, async () => {
    assert.equal(await isAmbiguous(...batches), true);
  });
}

for (const batches of [
  [`${open} & ${open}`, release, release],
  [`${open} & ${open}`, release, release, open, rollBack],
  [open, open, rollBack, release],
  ["failing", open, open, rollBack, release],
  [`insert & ${open}`, `insert & ${rollBack}`],
  [open, release, `insert & ${open}`, rollBack],
  [`${open} & savepoint sp2`, "rollback to savepoint sp2", rollBack],
  ["insert & insert & insert", open, rollBack],
  [`select 1; ${open} & select 1; ${open}`, rollBack],
  [`${open}_own & ${open}_own`, rollBack],
]) {
  test(`no rollback is ambiguous after: ${batches.join(" | ")}`, async () => {
    assert.equal(await isAmbiguous(...batches), false);
  });
}

test("queries with a callback, as Knex sends them, are ignored", () => {
  const savepoints = new DrizzleSavepoints();
  for (const text of [open, open, rollBack]) savepoints.record(text, undefined);
  assert.equal(savepoints.hasAmbiguousRollback, false);
});
