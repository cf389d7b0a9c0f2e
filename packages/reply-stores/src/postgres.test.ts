// Runs in its own process: it replaces the system's clock, which would also get the timers of other files.
// The connections here only answer from a script. test/peers/postgres shows what the statements do in PostgreSQL.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { struct, u32 } from "@pipit/codec";
import { isRpcError, RpcError, service, unary } from "@pipit/core";
import type { PoolClient } from "pg";
import { mockSystemClock } from "../../server/test/support/mock-system-clock.ts";
import { type Answers, rows, scriptedPool, steps } from "../test/support/scripted-pool.ts";
import type { StoredReply } from "@pipit/server";
import { calledMethod, type MethodClaimRequest } from "@pipit/server/internal";
import { type PostgresOrm, type PostgresReplyStoreOptions, postgresReplyStore } from "./postgres.ts";

const request = { caller: "ada", owner: "", method: "a.B/c", key: "k", requestDigest: "d", remainingMs: 1000 };
const id = "01c5cc677d984417f9ad5201fa946791a464773a4e30f0a9ba4533220a994857";
const call = '["ada","a.B/c","k"]';
const reply: StoredReply = { type: "reply", bytes: Uint8Array.of(1) };

const failWith = (code: string) => () => Promise.reject(Object.assign(new Error(`SQLSTATE ${code}`), { code }));
const silence = () => new Promise<never>(() => {});

/** A store whose transactions run one at a time. @param changes the steps that are not answered as for a new call */
function open(changes: Answers = {}, options?: PostgresReplyStoreOptions<PostgresOrm | undefined>) {
  const database = scriptedPool(changes);
  const store = postgresReplyStore(database.pool, options);
  const claim = async (more: Partial<MethodClaimRequest> = {}) => store.claim({ ...request, ...more });
  async function claimed(more?: Partial<MethodClaimRequest>) {
    const answer = await claim(more);
    assert.ok(answer.type === "claimed", answer.type);
    return {
      connection: answer.transaction as PoolClient,
      commit: async (result: StoredReply, thrown?: unknown) => answer.commit(result, thrown),
      release: async () => answer.release?.(),
    };
  }
  return { ...database, claim, claimed };
}

/** Opens a store that has found and pruned its table. Forgets the steps so far. */
async function prepared(options?: PostgresReplyStoreOptions) {
  const database = open({}, options);
  await (await database.claimed()).release();
  database.takeSteps();
  return database;
}

async function settle(): Promise<void> {
  for (let i = 0; i < 5; i++) await turn();
}

function isTimeout(error: unknown): boolean {
  return isRpcError(error) && error.code === "unavailable" && /No answer from PostgreSQL/.test(String(error.cause));
}

test("a new call's row, its handler's writes and its reply are one transaction, which leaves no timer", async (t) => {
  const clock = mockSystemClock(t);
  const { pool, claimed, takeSteps, last } = await prepared();
  const { connection, commit } = await claimed();
  await connection.query("write");
  connection.release();
  assert.equal(pool.idleCount, 0, "only the store releases the connection");
  await commit(reply);
  assert.deepEqual(last("insert").values?.slice(0, 3), [id, call, "d"]);
  assert.deepEqual(last("update").values, [id, null, Buffer.of(1), "none"]);
  assert.deepEqual(takeSteps(), ["BEGIN", "open", "insert", "write", "session", "update", "close", "COMMIT"]);
  assert.deepEqual([pool.idleCount, clock.waitingCount], [1, 0]);
});

test("a missing table is created, and looked for again only until it is found", async () => {
  const { answers, claim, claimed, takeSteps } = open({ findTable: rows(), createTable: failWith("42501") });
  const tableSteps = (): string[] => takeSteps().filter((step) => step.endsWith("Table"));
  await assert.rejects(claim(), (error: Error) => !isRpcError(error) && /42501/.test(error.message));
  assert.deepEqual(tableSteps(), ["findTable", "createTable"]);
  answers["createTable"] = () => void delete answers["findTable"];
  await (await claimed()).release();
  assert.deepEqual(tableSteps(), ["findTable", "createTable", "findTable"]);
  await (await claimed()).release();
  assert.deepEqual(tableSteps(), []);
});

test("a call's deadline limits its wait for a duplicate and its idle time", async (t) => {
  mockSystemClock(t);
  const { claimed, last } = await prepared();
  for (const [remainingMs, idleMs, lockMs] of [
    [999.25, 61_000, 1000],
    [-5, 60_000, 1],
    [Infinity, 3_660_000, 60_000],
  ] as const) {
    await (await claimed({ remainingMs })).release();
    assert.deepEqual(steps.open.exec(last("open").text)?.slice(1).map(Number), [idleMs, lockMs]);
  }
});

test("a narrow column refuses only calls that have schemas, until it is changed", async () => {
  const { buy } = service("test.Shop", { buy: unary(u32, struct({ count: u32 })) }).methods;
  const { answers, claim, claimed, last } = open({ findTable: rows({ name: "app.pipit_reply", isNarrow: true }) });
  await (await claimed()).release();
  await assert.rejects(claim({ [calledMethod]: () => buy }), { name: "TypeError", message: /Change it to TEXT/ });
  delete answers["findTable"];
  await (await claimed({ [calledMethod]: () => buy })).release();
  assert.match(String(last("insert").values?.[1]), /"struct"/);
});

test("a duplicate is answered from the row, also after a conflict at its insert", async () => {
  const row = { call, digest: "d", error: null, body: reply.bytes };
  for (const [insert, found, expected] of [
    [rows(), row, { type: "replied", reply }],
    [failWith("40001"), row, { type: "replied", reply }],
    [rows(), { ...row, digest: "other" }, { type: "mismatch" }],
    [rows(), { ...row, body: null }, { type: "lost" }],
  ] as const) {
    assert.deepEqual(await open({ insert, read: rows(found) }).claim(), expected);
  }
  await assert.rejects(open({ insert: rows(), read: rows() }).claim(), { code: "unavailable" });
});

test("the handler's own answer is stored after the rollback, and an outage is not", async () => {
  for (const [code, inserts] of [
    ["not_found", 1],
    ["unavailable", 0],
  ] as const) {
    const { claimed, takeSteps } = await prepared();
    await (await claimed()).commit({ type: "error", code, message: "m" }, new RpcError(code, "m"));
    const sent = takeSteps();
    assert.equal(sent.slice(sent.indexOf("ROLLBACK")).filter((step) => step === "insert").length, inserts);
  }
});

test("a handler's query is refused once its connection is back in the pool", async () => {
  const { claimed, takeSteps } = await prepared();
  const first = await claimed();
  await first.commit(reply);
  const second = await claimed({ key: "next" });
  await assert.rejects(first.connection.query("late"), /has ended/);
  await second.commit(reply);
  assert.equal(takeSteps().includes("late"), false);
});

test("a late query of Kysely is refused too, since Kysely 0.28.14 and earlier send it", async () => {
  const { pool, takeSteps } = scriptedPool();
  async function execute(run: (transaction: object) => Promise<unknown>): Promise<unknown> {
    const connection = await pool.connect();
    try {
      await connection.query("BEGIN");
      const result = await run({ write: () => connection.query("late") });
      await connection.query("COMMIT");
      return result;
    } finally {
      connection.release();
    }
  }
  const orm = { selectFrom() {}, transaction: () => ({ execute }) };
  const claim = await postgresReplyStore(pool, { orm }).claim(request);
  assert.ok(claim.type === "claimed", claim.type);
  await claim.commit(reply);
  await assert.rejects((claim.transaction as { write(): Promise<unknown> }).write(), /has ended/);
  assert.equal(takeSteps().includes("late"), false);
});

test("a reply is stored with the store's role, under which no query of the handler runs", async () => {
  const { answers, claimed, takeSteps, last } = await prepared();
  const { connection, commit } = await claimed();
  takeSteps();
  answers["session"] = rows({ role: "tenant", readOnly: "off" });
  answers["setRole"] = () => turn().then(() => void connection.query("late"));
  await commit(reply);
  assert.deepEqual([last("setRole").values, last("update").values?.[3]], [["none"], "tenant"]);
  assert.deepEqual(takeSteps(), ["session", "setRole", "update", "late", "close", "COMMIT"]);
});

for (const step of ["BEGIN", "open", "insert", "session", "update", "close", "COMMIT"]) {
  test(`a connection that stops answering at the step ${step} is closed, and the call may be retried`, async (t) => {
    const clock = mockSystemClock(t);
    const { answers, closed, claimed } = await prepared();
    answers[step] = () => (delete answers[step], silence());
    const failing = assert.rejects(
      claimed().then(({ commit }) => commit(reply)),
      isTimeout,
    );
    await settle();
    // Steps that wait for no lock do not get the rest of the call's time.
    await clock.advance(step === "BEGIN" || step === "open" ? 4999 : 5999);
    assert.equal(closed.length, 0);
    await clock.advance(1);
    await clock.advance(0);
    await failing;
    assert.equal(closed.length, 1);
  });
}

test("a handler's transaction is closed a minute after the call's deadline", async (t) => {
  const clock = mockSystemClock(t);
  const { closed, claimed } = await prepared();
  const { commit } = await claimed();
  await clock.advance(60_999);
  assert.equal(closed.length, 0);
  await clock.advance(1);
  await clock.advance(0);
  await settle();
  assert.equal(closed.length, 1);
  await assert.rejects(commit(reply), { code: "unavailable" });
  assert.equal(clock.waitingCount, 0);
});

test("a call waits for a connection until timeoutMs after its deadline, and its error names the remedy", async (t) => {
  const clock = mockSystemClock(t);
  const { claim, claimed } = await prepared();
  const holder = await claimed({ remainingMs: 60_000 });
  let error: RpcError | undefined;
  void claim({ key: "waiting" }).catch((thrown: RpcError) => (error = thrown));
  await settle();
  await clock.advance(5999);
  assert.equal(error?.code, undefined);
  await clock.advance(1);
  await clock.advance(0);
  await holder.release();
  await settle();
  assert.equal(error?.code, "unavailable");
  assert.match(String(error?.cause), /No connection to PostgreSQL within 6000 ms\. .* raise max/);
});

test("an ORM on another pool runs no handler", async () => {
  const orm = { transaction: (run: (transaction: object) => Promise<unknown>) => run({}) };
  await assert.rejects(open({}, { orm }).claim(), { name: "TypeError", message: /has not used the pool/ });
});

test("a wrong option is refused by name", () => {
  for (const name of ["ttlMs", "timeoutMs"]) {
    for (const value of [0, -1, Number.NaN])
      assert.throws(() => open({}, { [name]: value }), { name: "RangeError", message: new RegExp(name) });
  }
  for (const orm of [null, {}, "drizzle"]) assert.throws(() => open({}, { orm: orm as never }), /Option orm: expected/);
  assert.throws(() => open({}, { db: {} } as never), /\bdb\b/);
});
