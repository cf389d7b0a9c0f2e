// Runs in its own process: it replaces the system's clock, which would also get the timers of other files.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { RpcError } from "@pipit/core";
import { captureWarnings } from "../../../../tooling/warnings.ts";
import { mockSystemClock } from "../../../server/test/support/mock-system-clock.ts";
import { ModelDatabase, type ModelTransaction } from "../../test/support/model-database.ts";
import type { ReplyClaim, ReplyClaimRequest, ReplyStore, StoredReply } from "@pipit/server";
import { databaseReplyStore } from "./database-reply-store.ts";
import type { DatabaseReplyStoreOptions } from "./options.ts";
import { pruner } from "./pruner.ts";
import type { ReplyRow } from "./reply-row.ts";

/* test/peers/orms tests the store with real libraries and databases. */

const request = { caller: "ada", owner: "", method: "a.B/c", key: "k", requestDigest: "d", remainingMs: Infinity };
const reply: StoredReply = { type: "reply", bytes: Uint8Array.of(1) };
const replied = { type: "replied", reply };
const declined: StoredReply = { type: "error", code: "aborted", message: "m", error: "no", data: Uint8Array.of(2) };
const bug: StoredReply = { type: "error", code: "internal", message: "The handler failed" };
const unavailable = { code: "unavailable", handled: "maybe" };

type Options = DatabaseReplyStoreOptions<ModelTransaction>;

async function claimed(store: ReplyStore, more: Partial<ReplyClaimRequest> = {}) {
  const claim = await store.claim({ ...request, ...more });
  assert.ok(claim.type === "claimed", claim.type);
  return {
    transaction: claim.transaction as ModelTransaction,
    commit: async (result: StoredReply, thrown?: unknown) => claim.commit(result, thrown),
    release: async () => claim.release?.(),
  };
}

/** A store that has passed its self-test and pruned its table. */
async function openStore(database = new ModelDatabase(), more: Partial<Options> = {}) {
  const store = databaseReplyStore({ ...database.options, ...more });
  await (await claimed(store, { key: "first" })).release();
  await turn();
  const claim = async (changes: Partial<ReplyClaimRequest> = {}): Promise<ReplyClaim> =>
    store.claim({ ...request, ...changes });
  return { database, store, claim };
}

/** Stops the next occurrence of a step, and returns a function that makes it fail. */
function hangOnce(database: ModelDatabase, hanging: string): () => void {
  let fail = (_error: Error): void => {};
  database.before = (step) => {
    if (step !== hanging) return undefined;
    database.before = () => {};
    return new Promise((_, reject) => (fail = reject));
  };
  return () => fail(new Error(`Connection lost at ${hanging}`));
}

test("duplicates wait for a running call without a transaction, and get its reply if their request is the same", async () => {
  const { database, store, claim } = await openStore();
  const first = await claimed(store, { valueDigest: "v" });
  const changes = [{}, { requestDigest: "reordered", valueDigest: "v" }, { requestDigest: "other", valueDigest: "w" }];
  const waiting = Promise.all(changes.map(claim));
  await turn();
  assert.equal(database.open.size, 1);
  await first.commit(reply);
  const expected = [replied, replied, { type: "mismatch" }];
  assert.deepEqual(await waiting, expected);
  for (const [i, change] of changes.entries()) assert.deepEqual(await claim(change), expected[i]);
});

test("a key belongs to one caller and one method", async () => {
  const { store } = await openStore();
  await (await claimed(store)).commit(reply);
  for (const other of [{ caller: "bob" }, { method: "a.B/d" }]) await (await claimed(store, other)).release();
});

test("rows have the stored format of postgresReplyStore", async () => {
  const { database, store } = await openStore();
  await (await claimed(store, { valueDigest: "v" })).commit(declined);
  assert.deepEqual(
    Array.from(database.rows.values(), (row) => ({ ...row, expires: undefined })),
    [
      {
        id: "01c5cc677d984417f9ad5201fa946791a464773a4e30f0a9ba4533220a994857",
        call: '["ada","a.B/c","k","v"]',
        digest: "d",
        expires: undefined,
        error: '{"code":"aborted","message":"m","error":"no"}',
        body: Buffer.of(2),
      },
    ],
  );
});

test("a reply is kept for ttlMs, and always past its call's deadline", async (t) => {
  const [hourMs, nowMs] = [3_600_000, Date.now()];
  t.mock.method(Date, "now", () => nowMs);
  for (const [ttlMs, remainingMs, expectedMs] of [
    [undefined, 1000, 24 * hourMs],
    [2 * hourMs, Infinity, 2 * hourMs],
    [1, 5 * hourMs, 5 * hourMs + 60_000],
    [Infinity, 1000, 100 * 365.25 * 24 * hourMs],
  ] as const) {
    const { database, store } = await openStore(undefined, { ttlMs });
    await (await claimed(store, { remainingMs })).commit(reply);
    const keptMs = Array.from(database.rows.values(), ({ expires }) => expires.getTime() - nowMs);
    assert.deepEqual(keptMs, [expectedMs]);
  }
});

test("a bug or a release frees the key at once, and a waiting duplicate is told to retry", async () => {
  const { database, store, claim } = await openStore();
  for (const isBug of [true, false]) {
    const first = await claimed(store);
    const waiting = assert.rejects(claim(), unavailable);
    await (isBug ? first.commit(bug, new Error("bug")) : first.release());
    await (await claimed(store)).release();
    await waiting;
  }
  assert.deepEqual([database.rows.size, database.open.size], [0, 0]);
});

test("a bug is not taken for an outage if the library wraps the error that rolls back", async () => {
  const database = new ModelDatabase();
  const { store } = await openStore(database, {
    transaction: (run, ms) => database.options.transaction(run, ms).then(undefined, () => Promise.reject(new Error())),
  });
  await (await claimed(store)).commit(bug, new Error("bug"));
  assert.equal(database.rows.size, 0);
});

test("a declared error is stored without the handler's writes", async () => {
  const { database, store, claim } = await openStore();
  const first = await claimed(store);
  first.transaction.writes.set("an order", {} as ReplyRow);
  await first.commit(declined, new RpcError("aborted", "m"));
  assert.ok(!database.rows.has("an order"));
  assert.deepEqual(await claim(), { type: "replied", reply: declined });
});

test("an error is not sent if a duplicate on another server has taken the key and stored another result", async () => {
  for (const result of [reply, declined]) {
    const { database, store, claim } = await openStore();
    const other = await openStore(database);
    const first = await claimed(store);
    const waiting = claimed(other.store);
    await turn();
    const failing = first.commit(declined);
    const duplicate = await waiting;
    await Promise.all([duplicate.commit(result), result === declined ? failing : assert.rejects(failing, unavailable)]);
    assert.deepEqual(await claim(), { type: "replied", reply: result });
  }
});

test("if the database fails at any step, the call is retried, and nothing is stored", async () => {
  const { database, store, claim } = await openStore();
  for (const step of ["begin", "insert", "find", "update", "commit"]) {
    database.failOnce(step);
    const attempt = claimed(store).then((first) => first.commit(reply));
    await assert.rejects(attempt, { ...unavailable, cause: new Error(`Connection lost at ${step}`) });
    assert.deepEqual([database.rows.size, database.open.size], [0, 0]);
  }
  await (await claimed(store)).commit(reply);
  assert.deepEqual(await claim(), replied);
});

test("a call whose transaction was rolled back under its handler is retried, whether it replies or fails", async () => {
  const { database, store } = await openStore();
  for (const result of [reply, bug]) {
    const first = await claimed(store);
    first.transaction.writes.clear();
    await assert.rejects(first.commit(result, new Error("Deadlock")), unavailable);
  }
  assert.equal(database.rows.size, 0);
});

test("a call that has lost its transaction does not overwrite the reply of its retry", async () => {
  const { database, store, claim } = await openStore();
  const first = await claimed(store);
  first.transaction.writes.clear();
  await (await claimed((await openStore(database)).store)).commit(reply);
  await assert.rejects(first.commit({ type: "reply", bytes: Uint8Array.of(9) }), unavailable);
  assert.deepEqual(await claim(), replied);
});

test("a library that repeats a transaction cannot store a reply without the handler's writes", async () => {
  const database = new ModelDatabase();
  const { transaction } = database.options;
  const { store } = await openStore(database, {
    transaction: (run, ms) => transaction(run, ms).then(undefined, () => transaction(run, ms)),
  });
  database.failOnce("commit");
  await assert.rejects((await claimed(store)).commit(reply), unavailable);
  assert.equal(database.rows.size, 0);
});

test("a transaction that its library has given up during the insert is rolled back, and runs no handler", async () => {
  const database = new ModelDatabase();
  let giveUp = (): void => {};
  const { claim } = await openStore(database, {
    transaction: (run, ms) =>
      new Promise((resolve, reject) => {
        giveUp = () => reject(new Error("Timeout"));
        database.options.transaction(run, ms).then(resolve, reject);
      }),
  });
  database.before = (step) => step === "insert" && (giveUp(), turn());
  await assert.rejects(claim(), unavailable);
  await turn();
  assert.deepEqual([database.rows.size, database.open.size], [0, 0]);
});

test("a transaction that its library has given up under the handler gets no further query", async () => {
  const database = new ModelDatabase();
  let giveUp = (): void => {};
  const { store } = await openStore(database, {
    transaction: (run, ms) =>
      new Promise((resolve, reject) => {
        giveUp = () => reject(new Error("Timeout"));
        database.options.transaction(run, ms).then(resolve, reject);
      }),
  });
  const first = await claimed(store);
  giveUp();
  await turn();
  const steps: string[] = [];
  database.before = (step) => steps.push(step);
  await assert.rejects(first.commit(reply), unavailable);
  await turn();
  assert.deepEqual([steps, database.rows.size], [[], 0]);
});

test("a duplicate that gets its reply in time leaves no timer", async (t) => {
  const { store, claim } = await openStore();
  const clock = mockSystemClock(t);
  const first = await claimed(store);
  const waiting = claim();
  await first.commit(reply);
  assert.deepEqual(await waiting, replied);
  await turn();
  assert.equal(clock.waitingCount, 0);
});

test("an attempt that hangs on a dead connection blocks its key only until its deadline", async (t) => {
  // The store's timers do not keep a process alive.
  const keepAlive = setInterval(() => {}, 1000);
  t.after(() => clearInterval(keepAlive));
  const { database, store, claim } = await openStore();
  const hang = (): void => void (database.before = () => ((database.before = () => {}), new Promise(() => {})));
  hang();
  void claim({ remainingMs: 20 });
  await (await claimed(store)).commit(reply);

  hang();
  void claim({ key: "no deadline" });
  await assert.rejects(claim({ key: "no deadline", remainingMs: 5 }), unavailable);
});

test("a duplicate stops waiting at its own deadline, with a timer that keeps no process alive", async (t) => {
  const clock = mockSystemClock(t);
  const { store, claim } = await openStore();
  await claimed(store);
  const waiting = assert.rejects(claim({ remainingMs: 1000 }), { ...unavailable, message: /still running/ });
  await clock.run();
  assert.equal(clock.now(), 0);
  await clock.advance(1000);
  await waiting;
});

test("a transaction may take until a minute after its call's deadline, and an hour without a deadline", async (t) => {
  const clock = mockSystemClock(t);
  await clock.advance(500);
  const database = new ModelDatabase();
  let timeoutMs = 0;
  const { store } = await openStore(database, {
    transaction: (run, ms) => database.options.transaction(run, (timeoutMs = ms)),
  });
  for (const [remainingMs, expectedMs] of [
    [999.5, 61_000],
    [-5, 60_000],
    [Infinity, 3_660_000],
  ] as const) {
    await (await claimed(store, { remainingMs })).release();
    assert.equal(timeoutMs, expectedMs);
  }
});

test("an outage reports the database's error only if the handler has not failed with its own", async () => {
  const { database, store } = await openStore();
  const first = await claimed(store);
  database.failOnce("find");
  await assert.rejects(first.commit(bug, new Error("bug")), (error: RpcError) => {
    assert.deepEqual([error.code, error.cause], ["unavailable", undefined]);
    return true;
  });
});

test("a call that is rejected or released sends no further query in its transaction, which may be aborted", async () => {
  const { database, store } = await openStore();
  const [released, rejected] = [await claimed(store, { key: "released" }), await claimed(store)];
  const steps: string[] = [];
  database.before = (step) => steps.push(step);
  await released.release();
  await rejected.commit(declined);
  assert.deepEqual(steps, ["begin", "insert", "commit"]);
});

test("an error is not sent if another server has stored the same error with other data, or for another request", async () => {
  const [empty, absent] = [
    { ...declined, data: new Uint8Array(0) },
    { ...declined, data: undefined },
  ];
  for (const [own, result, changes] of [
    [declined, empty, {}],
    [empty, absent, {}],
    [absent, empty, {}],
    [declined, declined, { requestDigest: "other" }],
    [declined, declined, { valueDigest: "other" }],
  ] as const) {
    const { database, store } = await openStore();
    const first = await claimed(store);
    first.transaction.writes.clear();
    await (await claimed((await openStore(database)).store, changes)).commit(result);
    await assert.rejects(first.commit(own), unavailable);
  }
});

test("an error without data is stored, also if another server has just stored the same one", async () => {
  const notFound: StoredReply = { type: "error", code: "not_found", message: "m" };
  const thrown = new RpcError("not_found", "m");
  const { database, store, claim } = await openStore();
  const first = await claimed(store);
  first.transaction.writes.clear();
  await (await claimed((await openStore(database)).store)).commit(notFound, thrown);
  await first.commit(notFound, thrown);
  assert.deepEqual(await claim(), { type: "replied", reply: { ...notFound, data: undefined } });
});

test("the row of a call without a digest of its value has no placeholder for it", async () => {
  const { database, store } = await openStore(undefined, { ttlMs: 1 });
  const startMs = Date.now();
  await (await claimed(store, { remainingMs: 1000 })).commit(reply);
  const [row] = database.rows.values();
  assert.equal(row?.call, '["ada","a.B/c","k"]');
  assert.ok(row.expires.getTime() >= startMs + 61_000, "it is kept until a minute after the deadline");
});

test("after a late attempt has ended, duplicates still wait for its successor without a transaction", async (t) => {
  const clock = mockSystemClock(t);
  const { database, store, claim } = await openStore();
  const failLate = hangOnce(database, "begin");
  const late = claim({ remainingMs: 1000 });
  await clock.advance(1000);
  const successor = await claimed(store);
  failLate();
  await assert.rejects(late, unavailable);

  const duplicate = claim();
  await turn();
  assert.equal(database.open.size, 1);
  await successor.commit(reply);
  assert.deepEqual(await duplicate, replied);
});

test("a row that was committed without a reply means that the call may have run", async () => {
  const { database, store, claim } = await openStore();
  const first = await claimed(store);
  for (const [id, row] of first.transaction.writes) database.rows.set(id, row);
  await first.release();
  assert.deepEqual(await claim(), { type: "lost" });
});

test("transactionOf returns the transaction only while its handler runs", async () => {
  const { store } = await openStore();
  const { transactionOf } = store;
  const first = await claimed(store);
  assert.equal(transactionOf(first), first.transaction);
  const other = await openStore();
  assert.throws(() => other.store.transactionOf(first), TypeError);
  assert.throws(() => transactionOf({ transaction: undefined }), /declared "once"/);
  await first.commit(reply);
  assert.throws(() => transactionOf(first), /must not have ended/);
});

test("expired replies are deleted once in 1,000 calls, by one transaction at a time, and delay no call", async (t) => {
  const { database, store } = await openStore();
  const call = async (times: number): Promise<void> => {
    for (let i = 0; i < times; i++) await (await claimed(store)).release();
    await turn();
  };
  let prunes = 0;
  let fail: (error: Error) => void = () => {};
  database.before = (step) => step === "prune" && (prunes++, new Promise((_, reject) => (fail = reject)));
  await call(999);
  assert.equal(prunes, 0);
  await call(1001);
  assert.equal(prunes, 1);
  const emitWarning = t.mock.method(process, "emitWarning", () => {});
  fail(new Error("Failed query", { cause: new Error("Disk full") }));
  await turn();
  assert.match(String(emitWarning.mock.calls[0]?.arguments[0]), /The reply store failed .*Failed query .*Disk full/);

  database.before = () => {};
  for (const key of ["old", "fresh"]) await (await claimed(store, { key })).commit(reply);
  for (const row of database.rows.values()) if (row.call.includes("old")) row.expires = new Date(0);
  await call(1000);
  assert.deepEqual(
    Array.from(database.rows.values(), (row) => row.call),
    ['["ada","a.B/c","fresh"]'],
  );
});

test("a deletion that hangs on a dead connection blocks the next one for ten minutes", async (t) => {
  const clock = mockSystemClock(t);
  const database = new ModelDatabase();
  let prunes = 0;
  const prune = pruner({ ...database.options, prune: () => (prunes++, new Promise(() => {})) });
  for (const [elapsedMs, expected] of [
    [1, 1],
    [599_999, 1],
    [1, 2],
  ] as const) {
    await clock.advance(elapsedMs);
    for (let claims = 0; claims < 1000; claims++) prune();
    await turn();
    assert.equal(prunes, expected);
  }
});

test("a reply is not deleted before it has expired", async (t) => {
  let nowMs = Date.now();
  t.mock.method(Date, "now", () => nowMs);
  const ttlMs = 5000;
  const { database, store } = await openStore(undefined, { ttlMs });
  await (await claimed(store)).commit(reply);
  // A new store prunes at its first call.
  nowMs += ttlMs;
  assert.deepEqual(await (await openStore(database)).claim(), replied);
  nowMs += 1;
  await openStore(database);
  assert.equal(database.rows.size, 0);
});

test("a missing function or a wrong ttlMs is refused when the store is created", () => {
  const { options } = new ModelDatabase();
  for (const name of ["insert", "find", "update", "prune"]) {
    const expected = new RegExp(`^TypeError: Option ${name}: expected a function`);
    assert.throws(() => databaseReplyStore({ ...options, [name]: undefined }), expected);
  }
  assert.throws(() => databaseReplyStore(undefined as never), /^TypeError: Option transaction: expected a function/);
  for (const ttlMs of [0, -1, NaN]) {
    assert.throws(() => databaseReplyStore({ ...options, ttlMs }), /^RangeError: Option ttlMs/);
  }
});

test("one warning names a handler that holds its transaction long after its deadline", async (t) => {
  const { store } = await openStore();
  const clock = mockSystemClock(t);
  await using warnings = await captureWarnings();
  const withoutDeadline = await claimed(store);
  const late = await claimed(store, { key: "late", remainingMs: 1000 });
  await clock.advance(5999);
  await late.commit(reply);
  await clock.advance(2 * 3_600_000);
  assert.deepEqual(await warnings.messages(), []);
  const stuck = await Promise.all(["a", "b"].map((key) => claimed(store, { key, remainingMs: 1000 })));
  await clock.advance(6000);
  const [message, ...others] = await warnings.messages();
  assert.match(message ?? "", /^The handler of a\.B\/c still runs .* second connection.* Otherwise .*context\.signal/);
  assert.deepEqual(others, []);
  for (const claim of [withoutDeadline, ...stuck]) await claim.release();
  assert.equal(clock.waitingCount, 0);
});

test("a handler counts as stuck 5 s after any deadline within an hour, by a timer that keeps no process alive", async (t) => {
  const clock = mockSystemClock(t);
  for (const [remainingMs, expectedMs] of [
    [-1000, 5000],
    [3_600_000, 3_605_000],
  ] as const) {
    const { store } = await openStore();
    await using warnings = await captureWarnings();
    const stuck = await claimed(store, { remainingMs });
    await clock.run();
    await clock.advance(expectedMs - 1);
    assert.equal((await warnings.messages()).length, 0);
    await clock.advance(1);
    assert.equal((await warnings.messages()).length, 1);
    await stuck.release();
  }
});

test("a failed deletion without a cause warns with its own message alone", async () => {
  const database = new ModelDatabase();
  database.failOnce("prune");
  await using warnings = await captureWarnings();
  await openStore(database);
  assert.match((await warnings.messages()).join(), /^The reply store failed .*: Connection lost at prune$/);
});
