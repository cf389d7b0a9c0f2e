// Runs in its own process: it replaces the system's clock, which would also get the timers of other files.
// The pool here is that of `pg`, and only its connections are fakes. test/peers/postgres has real ones.
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { Pool, type PoolConfig } from "pg";
import { mockSystemClock } from "../../../server/test/support/mock-system-clock.ts";
import { transactionGuard } from "./transaction-guard.ts";

class FakeClient extends EventEmitter {
  readonly _queryable = true;
  #status = "I";

  getTransactionStatus() {
    return this.#status;
  }

  connect(callback: () => void) {
    queueMicrotask(callback);
  }

  end(callback = () => {}) {
    queueMicrotask(callback);
  }

  async query(command: string) {
    this.#status = command === "BEGIN" ? "T" : "I";
    return { command };
  }
}

function setUp(options: PoolConfig) {
  const pool = new Pool({ ...options, idleTimeoutMillis: 0, Client: FakeClient as never });
  /** Runs `work` in a transaction, each time through a new guard. */
  const transaction = (work: () => unknown): Promise<void> =>
    transactionGuard(pool)(async () => {
      const connection = await pool.connect();
      await connection.query("BEGIN");
      await work();
      await connection.query("COMMIT");
      connection.release();
    });
  /** The functions that end the transactions that have begun, by name. */
  const open = new Map<string, () => void>();
  const hold = (name: string) => transaction(() => new Promise<void>((end) => open.set(name, end)));
  return { pool, transaction, open, hold };
}

async function settle(): Promise<void> {
  for (let i = 0; i < 5; i++) await turn();
}

for (const [max, expected] of [
  [3, ["a", "b"]],
  [2, ["a"]],
  [1, ["a"]],
] as const) {
  test(`the guards of a pool of ${max} hold ${expected.length} connections, and the others wait in order`, async () => {
    const { pool, open, hold } = setUp({ max });
    const names = ["a", "b", "c", "d"];
    const ended = Promise.all(names.map(hold));
    await settle();
    assert.deepEqual([[...open.keys()], pool.waitingCount], [expected, 0]);
    for (const name of names) {
      open.get(name)?.();
      await settle();
    }
    await ended;
    assert.deepEqual([...open.keys()], names);
  });
}

test("a burst of transactions that use the pool again, also through a guard, does not deadlock", async () => {
  const { pool, transaction } = setUp({ max: 3 });
  const usePool = async (): Promise<void> => {
    await settle();
    (await pool.connect()).release();
    await transaction(() => {});
  };
  await Promise.all(Array.from({ length: 6 }, () => transaction(usePool)));
  assert.equal(pool.idleCount, pool.totalCount);
});

test("a wait ends at the pool's connectionTimeoutMillis, with the remedy, and takes no slot", async (t) => {
  const clock = mockSystemClock(t);
  const { transaction, open, hold } = setUp({ max: 2, connectionTimeoutMillis: 60_000 });
  const first = hold("first");
  const late = assert.rejects(hold("late"), /within connectionTimeoutMillis\. .* raise max/);
  await settle();
  await clock.advance(60_000);
  await late;
  open.get("first")?.();
  await first;
  await transaction(() => {});
  assert.deepEqual([[...open.keys()], clock.waitingCount], [["first"], 0]);
});

test("no slot is lost to a library that stops waiting, a failed connect, or a lost connection", async (t) => {
  const { pool, transaction, open, hold } = setUp({ max: 2 });
  pool.once("acquire", (connection) => setImmediate(() => connection.emit("error", new Error("Terminated"))));
  void hold("lost");
  await settle();

  const failure = t.mock.method(FakeClient.prototype, "connect", (done: (error: Error) => void) =>
    queueMicrotask(() => done(new Error("Refused"))),
  );
  await assert.rejects(hold("refused"), /Refused/);
  failure.mock.restore();

  const holder = hold("holder");
  let waiting: Promise<unknown> | undefined;
  const impatient = transactionGuard(pool)(() => {
    waiting = pool.connect().catch(String);
    return Promise.reject(new Error("maxWait"));
  });
  await assert.rejects(impatient, /maxWait/);
  assert.equal(await waiting, "Error: The transaction has ended");
  await settle();
  open.get("holder")?.();
  await holder;
  await transaction(() => {});
});
