import assert from "node:assert/strict";
import { test } from "node:test";
import { ModelDatabase, type ModelTransaction } from "../../test/support/model-database.ts";
import { databaseReplyStore } from "./database-reply-store.ts";
import type { DatabaseReplyStoreOptions } from "./options.ts";
import type { ReplyRow } from "./reply-row.ts";
import { canStoreSchemas, findMistake } from "./self-test.ts";

type Options = DatabaseReplyStoreOptions<ModelTransaction>;

const request = { caller: "ada", owner: "", method: "a.B/c", key: "k", requestDigest: "d", remainingMs: Infinity };
const upsert: Options["insert"] = ({ writes }, row) => writes.set(row.id, row);
/** Writes straight to the table, as a query does that is in no transaction. */
const autocommit = ({ rows }: ModelDatabase): ModelTransaction => ({ writes: rows, ended: Promise.resolve() });
const asText = ({ body }: Pick<ReplyRow, "body">): ReplyRow["body"] =>
  body && Buffer.from(Buffer.from(body).toString());

const mistakes: Record<string, readonly [RegExp, (database: ModelDatabase, right: Options) => Partial<Options>]> = {
  "an upsert": [/^Option insert .* no upsert/, () => ({ insert: upsert })],
  "an insert that hides its error": [
    /^Option insert .* fail if the id exists/,
    (_, right) => ({ insert: (tx, row) => Promise.resolve(right.insert(tx, row)).catch(() => {}) }),
  ],
  "an insert that only builds its query": [/^Option insert must run its query/, () => ({ insert: () => ({}) })],
  "an insert outside the transaction": [
    /option insert must use that transaction/,
    (database, right) => ({ insert: (_, row) => right.insert(autocommit(database), row) }),
  ],
  "an insert that leaves out the error": [
    /^Options insert and find must keep every column/,
    (_, right) => ({ insert: (tx, row) => right.insert(tx, { ...row, error: null }) }),
  ],
  "an insert that leaves out the body": [
    /^Options insert and find must keep every column/,
    (_, right) => ({ insert: (tx, row) => right.insert(tx, { ...row, body: null }) }),
  ],
  "no transaction": [
    /^Option transaction must roll back/,
    (database) => ({ transaction: (run) => run(autocommit(database)) }),
  ],
  "no transaction object": [
    /^Option transaction must pass/,
    () => ({ transaction: (run) => run(undefined as unknown as ModelTransaction) }),
  ],
  "a find that returns a list": [
    /^Option find must return null or undefined, not a list/,
    (_, right) => ({ find: async (tx, id) => [await right.find(tx, id)].filter(Boolean) as never }),
  ],
  "a find that ignores the id": [
    /^Option find .* another row/,
    () => ({ find: ({ writes }) => [...writes.values()][0] }),
  ],
  "a find outside the transaction": [
    /^Option find must use its transaction/,
    (database) => ({ find: (_, id) => database.rows.get(id) }),
  ],
  "a find that selects too few columns": [
    /^Options insert and find must keep every column/,
    () => ({ find: ({ writes }, id) => writes.get(id) && ({ ...writes.get(id), call: undefined } as never) }),
  ],
  "an update outside the transaction": [
    /^Option update must use its transaction/,
    (database, right) => ({ update: (_, id, reply) => right.update(autocommit(database), id, reply) }),
  ],
  "an update that loses the row": [
    /^Option update must use its transaction/,
    () => ({ update: ({ writes }, id) => writes.delete(id) }),
  ],
  "an update that writes text": [
    /^Option update .* body as bytes/,
    (_, right) => ({ update: (tx, id, reply) => right.update(tx, id, { ...reply, body: asText(reply) }) }),
  ],
  "an update of all rows": [
    /^Option update must change only/,
    () => ({ update: ({ writes }, _, reply) => writes.forEach((row) => Object.assign(row, reply)) }),
  ],
};

for (const [mistake, [message, wrong]] of Object.entries(mistakes)) {
  test(`a store with ${mistake} claims no call, names the option, and is not tested again`, async () => {
    const database = new ModelDatabase();
    const store = databaseReplyStore({ ...database.options, ...wrong(database, database.options) });
    await assert.rejects(async () => store.claim(request), { name: "TypeError", message });
    database.before = () => assert.fail();
    await assert.rejects(async () => store.claim(request), { name: "TypeError", message });
  });
}

test("correct functions pass, and leave no row", async () => {
  const database = new ModelDatabase();
  assert.equal(await findMistake(database.options), undefined);
  assert.deepEqual([database.rows.size, database.open.size], [0, 0]);
});

test("the test's rows have every column, since a table requires them", async () => {
  const { options } = new ModelDatabase();
  const columns = new Set<string>();
  const insert: Options["insert"] = (tx, row) => (columns.add(Object.keys(row).sort().join()), options.insert(tx, row));
  await findMistake({ ...options, insert });
  assert.deepEqual([...columns], ["body,call,digest,error,expires,id"]);
});

test("the test's rows fit the documented columns and expire after a day, and its transactions get a minute", async (t) => {
  const nowMs = Date.now();
  t.mock.method(Date, "now", () => nowMs);
  const { options } = new ModelDatabase();
  const seen = new Set<unknown>();
  await findMistake({
    ...options,
    transaction: (run, timeoutMs) => (seen.add(timeoutMs), options.transaction(run, timeoutMs)),
    insert(transaction, row) {
      seen.add(`${row.id.length} ${row.digest.length} ${row.expires.getTime() - nowMs}`);
      return options.insert(transaction, row);
    },
  });
  assert.deepEqual([...seen], [60_000, "64 64 86400000"]);
});

test("the column call gets schemas if it holds 16,384 characters", async () => {
  const { options } = new ModelDatabase();
  const withWidth = (width: number): Promise<boolean> =>
    canStoreSchemas({
      ...options,
      insert: (tx, row) => options.insert(tx, { ...row, call: row.call.slice(0, width) }),
    });
  assert.deepEqual([await withWidth(16_384), await withWidth(16_383)], [true, false]);
});

test("a transaction that drops the result of run, or does not wait for it, is named", async () => {
  const database = new ModelDatabase();
  const transactions: Options["transaction"][] = [
    (run, ms) => database.options.transaction(run, ms).then(() => undefined as never),
    (run) => (run(autocommit(database)).catch(() => {}), undefined as never),
  ];
  for (const transaction of transactions) {
    await assert.rejects(findMistake({ ...database.options, transaction }), /Option transaction must wait for `run`/);
  }
});

test("a synchronous library, which refuses a promise, gets no query after its transaction", async () => {
  const database = new ModelDatabase();
  const transaction: Options["transaction"] = (run) => {
    void run(autocommit(database));
    throw new TypeError("Transaction function cannot return a promise");
  };
  await assert.rejects(findMistake({ ...database.options, transaction }), /cannot return a promise/);
  await new Promise(setImmediate);
  assert.equal(database.rows.size, 0);
});

test("a test that the database fails is repeated by the next call, and names the query that failed", async () => {
  for (const step of ["begin", "insert", "find", "update", "commit"]) {
    const database = new ModelDatabase();
    const store = databaseReplyStore(database.options);
    database.failOnce(step);
    const cause = /begin|commit/.test(step) ? /^Error: Connection lost/ : RegExp(`Option ${step} failed .*lost`);
    await assert.rejects(
      async () => store.claim(request),
      (error: Error & { code?: string }) => error.code === "unavailable" && cause.test(String(error.cause)),
    );
    assert.equal((await store.claim(request)).type, "claimed");
  }
});

test("the error of a failed query is kept as the cause", async () => {
  const database = new ModelDatabase();
  database.failOnce("find");
  await assert.rejects(findMistake(database.options), { cause: new Error("Connection lost at find") });
});

test("a call does not wait for the test of an earlier call, which may hang", async () => {
  const database = new ModelDatabase();
  const store = databaseReplyStore(database.options);
  database.before = () => ((database.before = () => {}), new Promise(() => {}));
  void store.claim({ ...request, key: "hangs" });
  assert.equal((await store.claim(request)).type, "claimed");
});

test("an upsert does not pass because the connection was lost at its duplicate", async () => {
  const database = new ModelDatabase();
  database.failOnce("insert", 1);
  const insert: Options["insert"] = async (tx, row) => (await database.before("insert"), upsert(tx, row));
  assert.match((await findMistake({ ...database.options, insert })) ?? "", /no upsert/);
});

test("a test that passes does not overrule one that has found a mistake at the same time", async () => {
  const database = new ModelDatabase();
  let resume = (): void => {};
  database.before = () => ((database.before = () => {}), new Promise<void>((resolve) => (resume = resolve)));
  let { insert } = database.options;
  const store = databaseReplyStore<ModelTransaction>({ ...database.options, insert: (tx, row) => insert(tx, row) });
  const slow = store.claim(request);
  insert = upsert;
  await assert.rejects(async () => store.claim(request), /no upsert/);
  ({ insert } = database.options);
  resume();
  await assert.rejects(async () => slow, /no upsert/);
});
