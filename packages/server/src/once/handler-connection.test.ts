import assert from "node:assert/strict";
import { test } from "node:test";
import { HandlerConnection, isSavepointGone, misuse } from "./handler-connection.ts";
import type { PostgresConnection } from "./postgres-transaction.ts";

/* The states of the class's table. test/peers/postgres shows what their SQL does in PostgreSQL. */

const save = "SAVEPOINT pipit_nested";
const keep = "RELEASE SAVEPOINT pipit_nested";
const undo = "ROLLBACK TO SAVEPOINT pipit_nested; RELEASE SAVEPOINT pipit_nested";
const nothing = "SELECT WHERE false";

const sqlError = (code: string): Error => Object.assign(new Error(`SQLSTATE ${code}`), { code });

/** Lends a connection that records its queries. @param failing the SQLSTATE with which a statement fails */
function lend(failing: Readonly<Record<string, string>> = {}) {
  const sent: unknown[] = [];
  const released: unknown[] = [];
  const connection = {
    query(first?: unknown, ..._rest: unknown[]): unknown {
      const text = (first as { readonly text?: unknown } | undefined)?.text ?? first;
      sent.push(text);
      const code = failing[String(text)];
      return code === undefined ? Promise.resolve("the result") : Promise.reject(sqlError(code));
    },
    release: (destroy?: boolean): void => void released.push(destroy),
  };
  const lent = new HandlerConnection(connection as unknown as PostgresConnection);
  const query = async (...args: unknown[]): Promise<unknown> => connection.query(...args);
  const run = async (...statements: unknown[]): Promise<void> => {
    for (const statement of statements) await query(statement);
  };
  /** Releases the connection, and returns whether it was closed. */
  const isClosedAtRelease = (): unknown => {
    lent.release(false);
    return released.at(-1);
  };
  return { connection, lent, sent, released, query, run, isClosedAtRelease };
}

for (const [statements, expected, hasClosedTransaction] of [
  [["INSERT"], ["INSERT"], false],
  [["BEGIN", "INSERT"], [save, "INSERT"], false],
  [["BEGIN", "COMMIT", "BEGIN", "ROLLBACK"], [save, keep, save, undo], true],
  [["BEGIN", "COMMIT", "ROLLBACK"], [save, keep, nothing], true],
  [["BEGIN", "ROLLBACK", "ROLLBACK"], [save, undo, nothing], true],
  [["BEGIN", "COMMIT", "COMMIT", "BEGIN"], [save, keep, "COMMIT", "BEGIN"], false],
  [["COMMIT", "BEGIN", "ROLLBACK", "COMMIT"], ["COMMIT", "BEGIN", "ROLLBACK", "COMMIT"], false],
] as const) {
  test(`a running handler may send: ${statements.join(" | ")}`, async () => {
    const { lent, sent, run, isClosedAtRelease } = lend();
    await run(...statements);
    assert.deepEqual(sent, expected);
    assert.equal(lent.hasClosedTransaction, hasClosedTransaction);
    assert.equal(lent.end(true), undefined);
    lent.assertMayCommit();
    assert.equal(isClosedAtRelease(), false);
  });
}

test("each spelling of a whole statement is replaced", async () => {
  for (const [begin, commit, rollback] of [
    ["begin", "end", "abort"],
    [" BEGIN;\n", "COMMIT;", "ROLLBACK;"],
    ["BEGIN \n WORK ;", "COMMIT \n WORK  ;", "ROLLBACK \n WORK  ;"],
    ["begin transaction", "end transaction", "abort transaction"],
    ["START \n TRANSACTION", "commit", "rollback"],
  ]) {
    const { sent, run } = lend();
    await run(begin, commit, begin, rollback);
    assert.deepEqual(sent, [save, keep, save, undo]);
  }
  const { sent, run } = lend();
  await run("BEGIN  ISOLATION LEVEL READ COMMITTED, READ ONLY ;");
  assert.deepEqual(sent, [`${save}; SET TRANSACTION ISOLATION LEVEL READ COMMITTED, READ ONLY`]);
});

test("other queries are sent unchanged, even if they start or end with such a statement", async () => {
  const { sent, query } = lend();
  await query("BEGIN");
  const others = [
    ...["BEGIN", "COMMIT", "ROLLBACK"].flatMap((statement) => [`${statement}; SELECT 1`, `SELECT 1; ${statement}`]),
    "ROLLBACK TO mine",
    { name: "prepared" },
    undefined,
  ];
  for (const other of others) assert.equal(await query(other), "the result");
  assert.deepEqual(sent, [save, ...others]);
});

test("a replaced statement has the result that pg gives, also in a callback", async () => {
  const resultOf = (command: string) => ({ command, rowCount: null, oid: null, rows: [], fields: [] });
  const { connection, lent, query } = lend();
  for (const command of ["BEGIN", "COMMIT", "BEGIN", "ROLLBACK"])
    assert.deepEqual(await query(command), resultOf(command));

  const calledBack = (argsWith: (callback: unknown) => unknown[]) =>
    new Promise((resolve) =>
      assert.equal(connection.query(...argsWith((...args: unknown[]) => resolve(args))), undefined),
    );
  assert.deepEqual(await calledBack((callback) => ["BEGIN", [], callback]), [null, resultOf("BEGIN")]);
  assert.deepEqual(await calledBack((callback) => [{ text: "COMMIT", callback }]), [null, resultOf("COMMIT")]);

  lent.end(true);
  for (const command of ["BEGIN", "COMMIT", "ROLLBACK"]) assert.deepEqual(await query(command), resultOf(command));
  await query("BEGIN");
  assert.deepEqual(await calledBack((callback) => ["ROLLBACK", callback]), [new TypeError(misuse.late)]);
});

const savepoints = ["savepoint sp1", "savepoint sp1", "rollback to savepoint sp1"];

for (const [name, statements] of [
  ["rolledBack", ["ROLLBACK"]],
  ["overlap", ["BEGIN", "BEGIN"]],
  ["isolation", ["BEGIN DEFERRABLE"]],
  ["nestedOverlap", ["BEGIN", ...savepoints.map((text) => ({ text })), "COMMIT"]],
] as const) {
  test(`the misuse ${name} fails every later query and the call, and closes the connection`, async () => {
    const { lent, query, isClosedAtRelease } = lend({ [`${save}; SET TRANSACTION DEFERRABLE`]: "25001" });
    const failure = new TypeError(misuse[name]);
    await assert.rejects(Promise.all(statements.map((statement) => query(statement))), failure);
    for (const later of ["SELECT 1", { submit() {} }]) await assert.rejects(query(later), failure);
    assert.deepEqual(lent.end(false), failure);
    // The call's error can still be stored.
    lent.assertMayCommit();
    assert.equal(await lent.query("UPDATE"), "the result");
    assert.equal(isClosedAtRelease(), true);
  });
}

test("savepoints that a handler sends itself are not taken for Drizzle's", async () => {
  const { query, run } = lend();
  await run("BEGIN");
  await Promise.all(savepoints.map((text) => query(text)));
  await run("COMMIT", "BEGIN");
  await Promise.all(savepoints.map((text) => query(text, [])));
  await assert.rejects(run("COMMIT"), { message: misuse.nestedOverlap });
});

test("a cursor is sent unchanged", async () => {
  const { sent, run } = lend();
  await run({ text: "ROLLBACK", submit() {} });
  assert.deepEqual(sent, ["ROLLBACK"]);
});

test("a BEGIN after other SQL has ended the call's transaction starts a real one, but only while the handler runs", async () => {
  const readOnly = `${save}; SET TRANSACTION READ ONLY`;
  const running = lend({ [readOnly]: "25P01" });
  assert.equal(((await running.query("BEGIN READ ONLY")) as { readonly command: string }).command, "BEGIN");
  await running.run("ROLLBACK");
  assert.deepEqual(running.sent, [readOnly, "BEGIN READ ONLY", "ROLLBACK"]);

  const ended = lend({ [save]: "25P01" });
  const beginning = ended.query("BEGIN");
  ended.lent.end(true);
  await assert.rejects(beginning, { code: "25P01" });
  assert.deepEqual(ended.sent, [save]);
});

test("a BEGIN or COMMIT that fails otherwise passes its error on, and leaves no transaction open", async () => {
  for (const failing of [save, keep]) {
    const { lent, sent, run } = lend({ [failing]: "57014" });
    await assert.rejects(run("BEGIN", "COMMIT"), { code: "57014" });
    assert.deepEqual([sent.at(-1), lent.hasClosedTransaction, lent.end(true)], [failing, true, undefined]);
  }
});

test("a COMMIT after a caught error undoes the handler's transaction, but only while the handler runs", async () => {
  const running = lend({ [keep]: "25P02" });
  await assert.rejects(running.run("BEGIN", "COMMIT"), { message: misuse.aborted, cause: sqlError("25P02") });
  assert.deepEqual([running.sent, running.lent.end(true)], [[save, keep, undo], undefined]);

  const ended = lend({ [keep]: "25P02" });
  await ended.run("BEGIN");
  const committing = ended.query("COMMIT");
  ended.lent.end(true);
  await assert.rejects(committing, { code: "25P02" });
  assert.deepEqual(ended.sent, [save, keep]);
});

test("after a handler has succeeded, its leftover work commits with the reply", async () => {
  const { lent, sent, run } = lend();
  lent.end(true);
  await run("BEGIN", "INSERT", "COMMIT", "ROLLBACK");
  assert.deepEqual(sent, [nothing, "INSERT", nothing, nothing]);
  lent.assertMayCommit();
});

test("after a handler has succeeded, a ROLLBACK that would undo writes forbids the commit", async () => {
  for (const [before, after] of [
    [[], []],
    [["BEGIN"], []],
    [["BEGIN", "COMMIT"], ["BEGIN"]],
  ] as const) {
    const { lent, run } = lend();
    await run(...before);
    lent.end(true);
    await assert.rejects(run(...after, "ROLLBACK"), { message: misuse.late });
    assert.throws(() => lent.assertMayCommit(), { message: misuse.late });
  }
});

test("after a handler has failed, only a plain query outside its own transactions is sent", async () => {
  for (const late of ["BEGIN", "COMMIT", "ROLLBACK"]) {
    const { lent, sent, run } = lend();
    lent.end(false);
    await run("INSERT");
    await assert.rejects(run(late), { message: misuse.late });
    assert.deepEqual(sent, ["INSERT"]);
  }
  const { lent, run } = lend();
  await run("BEGIN", "COMMIT");
  lent.end(false);
  await assert.rejects(run("INSERT"), { message: misuse.late });
});

test("the connection is closed if a handler fails while an ORM has a transaction open", async () => {
  for (const [statements, hasSucceeded, isClosed] of [
    [[{ text: "BEGIN" }], false, true],
    [[{ text: "BEGIN" }], true, false],
    [[{ text: "BEGIN" }, "COMMIT"], false, false],
    [["BEGIN"], false, false],
  ] as const) {
    const { lent, run, isClosedAtRelease } = lend();
    await run(...statements);
    assert.equal(lent.end(hasSucceeded), undefined);
    assert.equal(isClosedAtRelease(), isClosed);
  }
});

test("only the store releases the connection, whose next user is not intercepted", async () => {
  for (const isHandlerRunning of [false, true]) {
    const { connection, lent, sent, released, run } = lend();
    connection.release();
    if (!isHandlerRunning) lent.end(true);
    lent.release(true);
    if (isHandlerRunning) lent.end(true);
    await run("BEGIN");
    connection.release();
    assert.deepEqual([sent, released], [["BEGIN"], [true, undefined]]);
  }
});

test("the store's COMMIT is not replaced although the handler has wrapped query", async () => {
  const { connection, lent, sent } = lend();
  const query = connection.query.bind(connection);
  connection.query = (...args) => query(...args);
  lent.end(true);
  await lent.query("COMMIT");
  assert.deepEqual(sent, ["COMMIT"]);
});

test("a savepoint is gone if there is no transaction, or another one", () => {
  const errors = [sqlError("25P01"), sqlError("3B001"), sqlError("25P02"), undefined];
  assert.deepEqual(errors.map(isSavepointGone), [true, true, false, false]);
});
