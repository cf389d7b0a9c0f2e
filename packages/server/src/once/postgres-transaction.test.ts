// Runs in its own process: it replaces the system's clock, which would also get the timers of other files.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { RpcError } from "@pipit/core";
import { mockSystemClock } from "../../test/support/mock-system-clock.ts";
import { maxIdleMs, type PostgresConnection, Transaction } from "./postgres-transaction.ts";

const timeoutMs = 5000;

/** Opens a transaction on a connection that records how it is released. */
async function open(t: TestContext, remainingMs = 1000) {
  const clock = mockSystemClock(t);
  await clock.advance(100);
  const released: unknown[] = [];
  const connection = { release: (destroy) => void released.push(destroy) } as PostgresConnection;
  const transaction = await Transaction.open({ connect: async () => connection, on() {} }, remainingMs, timeoutMs);
  return { clock, transaction, released };
}

for (const [remainingMs, elapsedMs, expectedMs] of [
  [1000, 400, 600 + timeoutMs],
  [1000, 3000, timeoutMs],
  [Infinity, 0, maxIdleMs + timeoutMs],
] as const) {
  test(`${elapsedMs} ms into a call of ${remainingMs} ms, a step may take ${expectedMs} ms`, async (t) => {
    const { clock, transaction, released } = await open(t, remainingMs);
    await clock.advance(elapsedMs);
    const cause = new Error(`No answer from PostgreSQL within ${expectedMs} ms`);
    const failing = assert.rejects(
      transaction.run(() => new Promise(() => {})),
      { code: "unavailable", cause },
    );
    await clock.advance(expectedMs - 1);
    assert.deepEqual(released, []);
    // This runs only the timers that keep a process alive.
    await clock.run();
    assert.deepEqual(released, [true]);
    await failing;
  });
}

test("a connection is released once, through its owner, and leaves no timer", async (t) => {
  const { clock, transaction, released } = await open(t);
  const byOwner: boolean[] = [];
  transaction.releaseThrough({ release: (destroy) => void byOwner.push(destroy) });
  transaction.end();
  transaction.end(true);
  assert.deepEqual([released, byOwner], [[], [false]]);
  transaction.destroyAfter(50);
  assert.equal(clock.waitingCount, 0);
});

test("destroyAfter closes the connection of a transaction that has not ended in time", async (t) => {
  const { clock, transaction, released } = await open(t);
  transaction.destroyAfter(50);
  await clock.run();
  assert.deepEqual(released, [], "the timer keeps no process alive");
  await clock.advance(49);
  assert.deepEqual(released, []);
  await clock.advance(1);
  assert.deepEqual(released, [true]);
});

test("only a transient error of the database lets the call be retried", async (t) => {
  const { transaction } = await open(t);
  const failWith = (failure: Error) => transaction.run(() => Promise.reject(failure));
  const sqlError = (code: string) => Object.assign(new Error(code), { severity: "ERROR", code });

  const transient = ["08006", "40001", "40P01", "53300", "55006", "57P01", "25006", "25P03", "25P04"].map(sqlError);
  for (const cause of [...transient, new Error("Connection terminated")]) {
    await assert.rejects(failWith(cause), { code: "unavailable", handled: "maybe", cause });
  }
  const permanent = ["42501", "23505", "22008", "25P01"].map(sqlError);
  for (const error of [...permanent, new TypeError("A misuse"), new RpcError("not_found", "")]) {
    await assert.rejects(failWith(error), (thrown) => thrown === error);
  }
  await assert.rejects(failWith(sqlError("55P03")), { code: "unavailable", message: /still running elsewhere/ });
  await assert.rejects(failWith(sqlError("25P02")), { name: "TypeError", message: /aborted\. Use ON CONFLICT/ });
});
