import assert from "node:assert/strict";
import { test } from "node:test";
import type { PostgresPool } from "./postgres-pool.ts";
import { Lease } from "./lease.ts";
import { transactionGuard } from "./transaction-guard.ts";

/** A connection on which the query "fail" aborts the transaction with `failure`. */
function connectionFailingWith(failure: Error) {
  let status = "I";
  return {
    async query(text: unknown) {
      if (text === "BEGIN" || text === "ROLLBACK TO attempt") status = "T";
      if (text === "ROLLBACK" || text === "COMMIT") status = "I";
      if (text !== "fail") return { command: text };
      status = "E";
      throw failure;
    },
    getTransactionStatus: () => status,
    release() {},
    end() {},
    on() {},
    removeListener() {},
  };
}

test("after a rollback, a lease that is not released yet refuses queries, and names the query that has failed", async () => {
  const failure = new Error("Duplicate key");
  const connection = connectionFailingWith(failure);
  const lease = new Lease(connection);
  await connection.query("BEGIN");
  await assert.rejects(connection.query("fail"), failure);
  await connection.query("ROLLBACK");
  await assert.rejects(connection.query("INSERT"), { message: "The transaction has ended", cause: failure });
  assert.equal(lease.hasCommitted, false);
});

test("a connection that has refused a write as read-only is closed, and one with another error is kept", async () => {
  const destroyed: unknown[] = [];
  for (const code of ["25006", "23505"]) {
    const release = (destroy?: unknown): void => void destroyed.push(destroy);
    const connection = { ...connectionFailingWith(Object.assign(new Error("Refused"), { code })), release };
    const lease = new Lease(connection);
    await connection.query("BEGIN");
    await assert.rejects(connection.query("fail"));
    await connection.query("ROLLBACK");
    lease.release(false);
    // The pool throws at a second release, so a closed connection must ignore its library's.
    if (code === "25006") connection.release();
  }
  assert.deepEqual(destroyed, [true, false]);
});

test("a connection is kept if a savepoint has undone its refused write", async () => {
  const destroyed: unknown[] = [];
  const release = (destroy?: unknown): void => void destroyed.push(destroy);
  const connection = { ...connectionFailingWith(Object.assign(new Error("Refused"), { code: "25006" })), release };
  const lease = new Lease(connection);
  await connection.query("BEGIN");
  await assert.rejects(connection.query("fail"));
  await connection.query("ROLLBACK TO attempt");
  await connection.query("COMMIT");
  lease.release(false);
  assert.deepEqual(destroyed, [false]);
});

test("a numeric error code is not taken for a SQLSTATE", async () => {
  // Its code is 23, like the class of violated constraints.
  const timeout = new DOMException("The query has timed out", "TimeoutError");
  const pool = { connect: async () => connectionFailingWith(timeout), on() {} };
  const guard = transactionGuard(pool as unknown as PostgresPool);
  const transaction = guard(async () => {
    const connection = await pool.connect();
    await connection.query("BEGIN");
    await connection.query("fail");
  });
  await assert.rejects(transaction, (error) => error === timeout);
});

test("a query's values reach pg in each form, without its callback", async () => {
  const sent: unknown[] = [];
  const query = async (...args: unknown[]) => (sent.push(args), { command: "SELECT" });
  const connection = { ...connectionFailingWith(new Error()), query };
  const lent = new Lease(connection).proxy();
  await lent.query("SELECT", [1]);
  await new Promise((callback) => lent.query("SELECT", [2], callback));
  await new Promise((callback) => lent.query({ text: "SELECT", callback }, [3]));
  assert.deepEqual(sent, [
    ["SELECT", [1]],
    ["SELECT", [2]],
    [{ text: "SELECT", callback: undefined }, [3]],
  ]);
});

test("a connection that is lost after the commit or the release is not the transaction's failure", async () => {
  const lost = new Error("Connection terminated");
  for (const [end, expected] of [
    ["INSERT", lost],
    ["COMMIT", undefined],
    ["release", undefined],
  ] as const) {
    let lose = (_error: unknown): void => {};
    const connection = { ...connectionFailingWith(lost), on: (_: string, listener: typeof lose) => (lose = listener) };
    const lease = new Lease(connection);
    await connection.query("BEGIN");
    if (end === "release") lease.release(false);
    else await connection.query(end);
    lose(lost);
    assert.equal(lease.failure, expected, end);
  }
});
