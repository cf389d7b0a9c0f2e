// Runs in its own process: it replaces the system's clock, which would also get the timers of other files.
// The database here only answers from a script. test/peers/postgres shows what the statements do in PostgreSQL.
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { struct, u32 } from "@pipit/codec";
import { isRpcError, RpcError, service, unary } from "@pipit/core";
import { warningsOf } from "../../../tooling/warnings.ts";
import { mockSystemClock } from "../test/support/mock-system-clock.ts";
import { misuse } from "./once/handler-connection.ts";
import type { StoredReply } from "./once/reply-store.ts";
import { calledMethod, type MethodClaimRequest } from "./once/store-extensions.ts";
import { type PostgresConnection, type PostgresReplyStoreOptions, postgresReplyStore } from "./postgres.ts";

const request = { caller: "ada", owner: "", method: "a.B/c", key: "k", requestDigest: "d", remainingMs: 1000 };
const id = "01c5cc677d984417f9ad5201fa946791a464773a4e30f0a9ba4533220a994857";
const call = '["ada","a.B/c","k"]';
const reply: StoredReply = { type: "reply", bytes: Uint8Array.of(1) };
const notFound: StoredReply = { type: "error", code: "not_found", message: "m" };

/** The steps of the store. Any other statement is known by its text. */
const steps = {
  ping: /^SELECT 1$/,
  findTable: /^SELECT format\(.* atttypmod > 0 AND atttypmod < 16384\).* = to_regclass\('pipit_reply'\)$/s,
  // Servers of all releases must take the same lock.
  createTable: /^BEGIN; SELECT pg_advisory_xact_lock\(7263513\);\sCREATE TABLE IF NOT EXISTS pipit_reply .*; COMMIT$/s,
  prune: /^DELETE FROM app\.pipit_reply .* expires < now\(\) .*LIMIT 10000 FOR UPDATE SKIP LOCKED/s,
  begin: /^BEGIN; SET LOCAL lock_timeout = (\d+); SET LOCAL idle_in_transaction_session_timeout = (\d+)$/,
  insert: /^INSERT INTO app\.pipit_reply .* now\(\) \+ \$4 \* interval '1 ms'.*ON CONFLICT DO NOTHING .* AS began$/s,
  savepoint: /^SET LOCAL lock_timeout = DEFAULT; SAVEPOINT pipit_handler$/,
  undo: /^ROLLBACK TO SAVEPOINT pipit_handler$/,
  session: /^SELECT current_setting\('role'\) AS role, .* AS began, .* AS read_only$/,
  setRole: /^SELECT set_config\('role', \$1, true\)$/,
  update: /^UPDATE app\.pipit_reply SET error = \$2, body = \$3 WHERE id = \$1$/,
  read: /^SELECT call, digest, error, body FROM app\.pipit_reply WHERE id = \$1$/,
};

type Answers = Record<string, (() => unknown) | undefined>;

const rows =
  (...found: object[]) =>
  () => ({ rowCount: found.length, rows: found });
const sqlError = (code: string): Error => Object.assign(new Error(`SQLSTATE ${code}`), { severity: "ERROR", code });
const failWith = (code: string) => () => Promise.reject(sqlError(code));
const silence = () => new Promise<never>(() => {});

const table = { name: "app.pipit_reply", isNarrow: false };
const session = { role: "none", began: "1", read_only: "off" };

/** A store whose pool has one connection. @param changes the steps that are answered otherwise than for a new call */
function open(changes: Answers = {}, options?: PostgresReplyStoreOptions) {
  const answers: Answers = { findTable: rows(table), insert: rows(session), session: rows(session), ...changes };
  const sent: { readonly step: string; readonly text: string; readonly values: unknown[] | undefined }[] = [];
  const released: unknown[] = [];
  const connection = Object.assign(new EventEmitter(), {
    async query(query: string | { readonly text: string }, values?: unknown[]) {
      const text = typeof query === "string" ? query : query.text;
      const [step = text] = Object.entries(steps).find(([, pattern]) => pattern.test(text)) ?? [];
      sent.push({ step, text, values });
      return (answers[step]?.() ?? { command: step, rowCount: 1, rows: [] }) as ReturnType<PostgresConnection["query"]>;
    },
    release: (destroy?: boolean): void => void released.push(destroy),
  });
  const pool = Object.assign(new EventEmitter(), { connect: async () => connection });
  const store = postgresReplyStore(pool, options);
  const claim = async (more: Partial<MethodClaimRequest> = {}) => store.claim({ ...request, ...more });
  async function claimed(more?: Partial<MethodClaimRequest>) {
    const answer = await claim(more);
    assert.ok(answer.type === "claimed", answer.type);
    assert.equal(answer.transaction, connection);
    return {
      commit: async (result: StoredReply, thrown?: unknown) => answer.commit(result, thrown),
      release: async () => answer.release?.(),
    };
  }
  /** Returns the steps since the last call of this function. */
  const takeSteps = (): string[] => sent.splice(0).map(({ step }) => step);
  const last = (step: string) => sent.findLast((each) => each.step === step) ?? assert.fail(step);
  return { answers, connection, pool, released, claim, claimed, takeSteps, last };
}

/** Opens a store and claims a call. Forgets the steps so far. */
async function running(changes?: Answers) {
  const database = open(changes);
  const claim = await database.claimed();
  database.takeSteps();
  return { ...database, ...claim };
}

function isTimeout(error: unknown): boolean {
  return isRpcError(error) && error.code === "unavailable" && /No answer from PostgreSQL/.test(String(error.cause));
}

test("a new call's row, its handler's writes and its reply are one transaction, which leaves no timer", async (t) => {
  const clock = mockSystemClock(t);
  const { connection, released, claimed, takeSteps, last } = open();
  const { commit } = await claimed();
  await connection.query("write");
  connection.release();
  assert.deepEqual(released, [], "only the store releases the connection");
  assert.deepEqual(await warningsOf(() => commit(reply)), []);
  assert.deepEqual(last("insert").values, [id, call, "d", 86_400_000]);
  assert.deepEqual(last("update").values, [id, null, reply.bytes]);
  const [before, after] = [
    ["ping", "findTable", "prune", "begin", "insert", "savepoint"],
    ["session", "update", "COMMIT"],
  ];
  assert.deepEqual(takeSteps(), [...before, "write", ...after]);
  assert.deepEqual([released, clock.waitingCount], [[false], 0]);
});

test("a missing table is created, and looked for again only until it is found", async () => {
  const { answers, claim, claimed, takeSteps } = open({ findTable: rows(), createTable: failWith("42501") });
  await assert.rejects(claim(), { code: "42501" });
  assert.deepEqual(takeSteps(), ["ping", "findTable", "createTable"]);
  answers["createTable"] = () => void (answers["findTable"] = rows(table));
  await (await claimed()).release();
  assert.deepEqual(takeSteps().slice(0, 5), ["ping", "findTable", "createTable", "findTable", "begin"]);
  await (await claimed()).release();
  assert.deepEqual(takeSteps(), ["begin", "insert", "savepoint", "ROLLBACK"]);
});

test("expired replies are deleted at the first call, and then once in 1,000 calls", async () => {
  const { claim, takeSteps } = open({ insert: rows(), read: rows({ call, digest: "other" }) });
  const pruning: number[] = [];
  for (let calls = 0; calls <= 1000; calls++) {
    await claim();
    if (/^ping.*prune/.test(takeSteps().join())) pruning.push(calls);
  }
  assert.deepEqual(pruning, [0, 1000]);
});

test("a call's deadline limits its wait for a duplicate and its idle time, and prolongs a short ttlMs", async (t) => {
  mockSystemClock(t);
  const { claimed, last } = open({}, { ttlMs: 1 });
  for (const [remainingMs, lockMs, idleMs, keepMs] of [
    [999.25, 1000, 61_000, 60_999.25],
    [-5, 1, 60_000, 59_995],
    [Infinity, 60_000, 3_600_000, 1],
  ]) {
    await (await claimed({ remainingMs } as typeof request)).release();
    const limits = steps.begin.exec(last("begin").text)?.slice(1).map(Number) ?? [];
    assert.deepEqual([...limits, last("insert").values?.[3]], [lockMs, idleMs, keepMs]);
  }
});

test("a row has the schema of its reply, unless the column is too narrow", async () => {
  const { buy } = service("test.Shop", { buy: unary(u32, struct({ count: u32 })) }).methods;
  for (const isNarrow of [false, true]) {
    const { claimed, last } = open({ findTable: rows({ ...table, isNarrow }) });
    await (await claimed({ [calledMethod]: () => buy })).release();
    const schemas = [null, { reply: ["struct", 0, [["count", 0, "u32"]]] }];
    assert.deepEqual(JSON.parse(String(last("insert").values?.[1])), [
      "ada",
      "a.B/c",
      "k",
      ...(isNarrow ? [] : schemas),
    ]);
  }
});

test("a duplicate is answered from the row, outside its transaction, also after a conflict at its insert", async () => {
  const row = { call, digest: "d", error: null, body: reply.bytes };
  for (const [insert, found, expected] of [
    [rows(), row, { type: "replied", reply }],
    [failWith("40001"), row, { type: "replied", reply }],
    [rows(), { ...row, digest: "other" }, { type: "mismatch" }],
    [rows(), { ...row, body: null }, { type: "lost" }],
  ] as const) {
    const { claim, released, takeSteps, last } = open({ insert, read: rows(found) });
    assert.deepEqual(await claim(), expected);
    assert.deepEqual([last("read").values, takeSteps().slice(-2), released], [[id], ["ROLLBACK", "read"], [false]]);
  }
  await assert.rejects(open({ insert: rows() }).claim(), { code: "unavailable", message: /without a reply/ });
  await assert.rejects(open({ insert: failWith("42501") }).claim(), { code: "42501" });
});

test("an error is stored without the handler's writes, unless it is a deadlock or serialization failure", async () => {
  const deadlock = sqlError("40P01");
  const ownAnswer = new RpcError("not_found", "m", { cause: deadlock });
  for (const thrown of [undefined, new Error("A bug"), ...["23505", "400011", "140001"].map(sqlError), ownAnswer]) {
    const { commit, released, takeSteps, last } = await running();
    await commit(notFound, thrown);
    assert.deepEqual(last("update").values, [id, '{"code":"not_found","message":"m"}', null]);
    assert.deepEqual([takeSteps(), released], [["undo", "session", "update", "COMMIT"], [false]]);
  }
  for (const thrown of [deadlock, sqlError("40001"), new Error("Failed query", { cause: deadlock })]) {
    const { commit, released, takeSteps } = await running();
    await assert.rejects(commit(notFound, thrown), { code: "unavailable", message: /rolled back/ });
    assert.deepEqual([takeSteps(), released], [["ROLLBACK"], [false]]);
  }
});

test("a query after its handler has failed is rejected and closes the connection, and the error is stored", async () => {
  const { answers, connection, commit, released, takeSteps } = await running();
  answers["undo"] = () => assert.rejects(connection.query("SELECT 1"), { message: misuse.late }).then(rows());
  await commit(notFound);
  assert.deepEqual([takeSteps(), released], [["undo", "session", "update", "COMMIT"], [true]]);
});

test("a query after its call was released is rejected and closes the connection", async () => {
  for (const isLate of [false, true]) {
    const { connection, release, released } = await running();
    const releasing = release();
    if (isLate) await assert.rejects(connection.query("SELECT 1"), { message: misuse.late });
    await releasing;
    assert.deepEqual(released, [isLate]);
  }
});

test("a handler's misuse of its transaction rolls the call back, although the handler has caught the error", async () => {
  const { connection, commit, released, takeSteps } = await running();
  await assert.rejects(connection.query("ROLLBACK"));
  await assert.rejects(commit(reply), new TypeError(misuse.control));
  assert.deepEqual([takeSteps(), released], [["ROLLBACK"], [true]]);
});

test("a result is not sent if the handler's own SQL has undone or aborted the call's transaction", async () => {
  for (const [changes, result, expected] of [
    [{ update: rows() }, reply, new TypeError(misuse.rolledBack)],
    [{ COMMIT: () => ({ command: "ROLLBACK" }) }, reply, new TypeError(misuse.late)],
    [{ undo: failWith("3B001") }, notFound, { message: misuse.ended, cause: sqlError("3B001") }],
    [{ undo: failWith("42501") }, notFound, { code: "42501" }],
  ] as const) {
    const { commit, released } = await running(changes);
    await assert.rejects(commit(result), expected);
    assert.deepEqual(released, [true]);
  }
});

test("a handler's stray ROLLBACK while its reply is being stored prevents the commit", async () => {
  const { answers, connection, commit, takeSteps } = await running();
  answers["update"] = () => assert.rejects(connection.query("ROLLBACK")).then(rows({}));
  await assert.rejects(commit(reply), { message: misuse.control });
  assert.deepEqual(takeSteps(), ["session", "update"]);
});

test("one warning per method names a handler that has committed the call's transaction itself", async () => {
  const { claimed } = open({ session: rows({ ...session, began: "2" }) });
  const warnings = await warningsOf(async () => {
    for (const method of ["a.B/c", "a.B/c", "a.B/d"]) await (await claimed({ method })).commit(reply);
  });
  assert.deepEqual(warnings, [`a.B/c: ${misuse.ended}`, `a.B/d: ${misuse.ended}`]);
});

test("a reply is stored with the store's role, and committed with the handler's", async () => {
  const { answers, commit, takeSteps, last } = await running({ session: rows({ ...session, role: "tenant" }) });
  const roles: unknown[] = [];
  answers["setRole"] = () => void roles.push(last("setRole").values);
  await commit(reply);
  assert.deepEqual(takeSteps(), ["session", "setRole", "update", "setRole", "COMMIT"]);
  assert.deepEqual(roles, [["none"], ["tenant"]]);
});

test("a reply is stored although the handler has made its transaction read-only", async () => {
  const { commit, takeSteps } = await running({ session: rows({ ...session, read_only: "on" }) });
  await commit(reply);
  assert.deepEqual(takeSteps(), ["session", "RELEASE SAVEPOINT pipit_handler", "update", "COMMIT"]);
});

test("no statement needs transaction ids, which compatible databases lack", async () => {
  const { claimed, last } = open();
  await (await claimed()).commit(reply);
  for (const step of ["insert", "session"]) assert.doesNotMatch(last(step).text, /txid_|_xact_id|\bxmin\b/);
});

test("a connection that stops answering at any step is destroyed, and the call may be retried", async (t) => {
  const clock = mockSystemClock(t);
  for (const step of "ping findTable prune begin insert savepoint update COMMIT ROLLBACK".split(" ")) {
    const { claimed, released } = open({ [step]: silence });
    const attempt = claimed().then(({ commit, release }) => (step === "ROLLBACK" ? release() : commit(reply)));
    const failing = assert.rejects(attempt, isTimeout);
    // Steps that wait for no lock do not get the rest of the call's time.
    await clock.advance(step === "ping" || step === "begin" ? 4999 : 5999);
    assert.deepEqual(released, [], step);
    await clock.advance(1);
    await clock.advance(0);
    assert.deepEqual(released, [true], step);
    await failing;
  }
});

test("a handler's transaction is destroyed a minute after the call's deadline", async (t) => {
  const clock = mockSystemClock(t);
  for (const [remainingMs, limitMs] of [
    [1000, 61_000],
    [-5, 60_000],
  ] as const) {
    const { claimed, released } = open();
    await claimed({ remainingMs });
    await clock.advance(limitMs - 1);
    assert.deepEqual(released, []);
    await clock.advance(1);
    assert.deepEqual(released, [true]);
  }
});

test("a connection that the pool provides after the timeout is returned to the pool", async () => {
  const { connection, pool, released, claim } = open({}, { timeoutMs: 1 });
  let provide = (): void => {};
  pool.connect = () => new Promise((resolve) => (provide = () => resolve(connection)));
  await assert.rejects(claim({ remainingMs: 0 }), {
    code: "unavailable",
    cause: new Error("No answer from PostgreSQL within 1 ms"),
  });
  provide();
  await turn();
  assert.deepEqual(released, [undefined]);
});

test("a lost connection does not end the process", () => {
  const { connection, pool } = open();
  pool.emit("acquire", connection);
  for (const emitter of [pool, connection]) assert.ok(emitter.emit("error", new Error("Connection terminated")));
});

test("a time that is not positive is refused by name", () => {
  for (const name of ["ttlMs", "timeoutMs"]) {
    for (const value of [0, -1, Number.NaN])
      assert.throws(() => open({}, { [name]: value }), { name: "RangeError", message: new RegExp(name) });
  }
});
