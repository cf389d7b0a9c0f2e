// The pool here is that of `pg`, and only its connections are fakes. test/peers/orms has real ones.
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test } from "node:test";
import { setImmediate as tick } from "node:timers/promises";
import { Pool } from "pg";
import { runAttempt } from "../database/attempt.ts";
import { FailedQuery, type Outcome } from "../database/outcome.ts";
import { transactionGuard } from "./transaction-guard.ts";

interface Answer {
  readonly command: string | null;
}
type Callback = (error: unknown, answer?: unknown) => void;

/** Answers as a client of `pg` does. The query "fail X" fails with the SQLSTATE X. */
class FakeClient extends EventEmitter {
  readonly _queryable = true;
  status = "I";
  /** The statements that have reached the database. */
  readonly sent: string[] = [];
  emptyQueries = 0;
  isClosed = false;
  /** Queries with these texts time out before they are sent. */
  readonly unsent = new Set<string>();
  /** The SQLSTATE with which a COMMIT fails. */
  commitError: string | undefined;
  declare release: (destroy?: unknown) => void;
  #running = 0;
  #queue: Promise<unknown> = Promise.resolve();

  get readyForQuery() {
    return this.#running === 0;
  }

  getTransactionStatus() {
    return this.status;
  }

  connect(callback: () => void) {
    setImmediate(callback);
  }

  end(callback = () => {}) {
    this.isClosed = true;
    setImmediate(callback);
  }

  /** Fails as a client does whose socket has closed. */
  lose() {
    this.isClosed = true;
    this.emit("error", new Error("Connection terminated unexpectedly"));
  }

  /** Delays all answers until the returned function is called. */
  stall(): () => void {
    let resume = () => {};
    this.#queue = new Promise<void>((resolve) => (resume = resolve));
    return resume;
  }

  query(query: string | Cursor, ...rest: unknown[]): Promise<Answer | Answer[]> {
    const text = typeof query === "string" ? query : query.text;
    this.#running++;
    const result = this.#queue.then(() => this.#run(text)).finally(() => this.#running--);
    this.#queue = result.catch(() => tick());
    const callback = rest.find((arg) => typeof arg === "function") as Callback | undefined;
    // oxlint-disable-next-line promise/no-callback-in-promise -- the callback form of `pg`
    if (callback) result.then((answer) => callback(null, answer), callback);
    return (query instanceof Cursor ? query : callback ? undefined : result) as never;
  }

  async #run(text: string): Promise<Answer | Answer[]> {
    await tick();
    if (this.isClosed) throw new Error("Connection terminated");
    if (this.unsent.has(text)) throw new Error("Query read timeout");
    if (text === "") return (this.emptyQueries++, { command: null });
    const answers = text.split("; ").map((statement) => this.#execute(statement));
    return answers.length === 1 ? (answers[0] as Answer) : answers;
  }

  #execute(text: string): Answer {
    this.sent.push(text);
    const before = this.status;
    const code = text === "COMMIT" ? this.commitError : /^fail (.*)/.exec(text)?.[1];
    if (code !== undefined) {
      // The status follows the error.
      setImmediate(() => (this.status = before === "I" || text === "COMMIT" ? "I" : "E"));
      throw Object.assign(new Error(`SQLSTATE ${code}`), { code });
    }
    this.status = { BEGIN: "T", "ROLLBACK TO a": "T", COMMIT: "I", ROLLBACK: "I" }[text] ?? before;
    return { command: text === "COMMIT" && before === "E" ? "ROLLBACK" : (text.split(" ")[0] as string) };
  }
}

class Cursor {
  readonly errors: unknown[] = [];
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
  submit() {}
  handleError(error: unknown) {
    this.errors.push(error);
  }
}

/** Makes a pool that has one idle connection, `own`. */
async function setUp({ refuseLateQueries = false, max = 2 } = {}) {
  const pool = new Pool({ Client: FakeClient as never, max, idleTimeoutMillis: 0 });
  const guard = transactionGuard(pool, refuseLateQueries ? { refuseLateQueries } : undefined);
  const connect = async () => (await pool.connect()) as unknown as FakeClient;
  const own = await connect();
  own.release();
  /** Like Drizzle's transaction, it does not release a connection whose BEGIN has failed. */
  async function unguarded<T>(work: (connection: FakeClient) => T | Promise<T>): Promise<T> {
    const connection = await connect();
    await connection.query("BEGIN");
    try {
      const result = await work(connection);
      await connection.query("COMMIT");
      return result;
    } catch (error) {
      await connection.query("ROLLBACK");
      throw error;
    } finally {
      connection.release();
    }
  }
  const guarded: typeof unguarded = (work) => guard(() => unguarded(work));
  /** Sends these queries in a guard, and ignores their errors. */
  const script = (...queries: string[]) =>
    guard(async () => {
      const connection = await connect();
      for (const text of queries) await connection.query(text).catch(() => {});
      connection.release();
    });
  const lent = () => pool.totalCount - pool.idleCount;
  return { own, pool, connect, guard, guarded, unguarded, script, lent };
}

const soldOut = () => Promise.reject(new Error("Sold out"));
const hasCause = (code: string) => (error: Error) => (error.cause as { code?: string } | undefined)?.code === code;

async function settle() {
  for (let i = 0; i < 10; i++) await tick();
}

for (const refuseLateQueries of [false, true]) {
  const mode = refuseLateQueries ? "with a proxy" : "without a proxy";

  test(`${mode}, a connection is reused after a commit, a rollback and a failed query`, async () => {
    const { own, guarded, lent } = await setUp({ refuseLateQueries });
    assert.equal(await guarded(() => 7), 7);
    await assert.rejects(guarded(soldOut), /Sold out/);
    assert.equal(own.emptyQueries, 0, "healthy transactions cost no further round trip");
    await assert.rejects(
      guarded((tx) => tx.query("fail 40001")),
      { code: "40001" },
    );
    assert.deepEqual(own.sent, ["BEGIN", "COMMIT", "BEGIN", "ROLLBACK", "BEGIN", "fail 40001", "ROLLBACK"]);
    assert.deepEqual([own.isClosed, lent()], [false, 0]);
  });

  test(`${mode}, a connection whose BEGIN, COMMIT or ROLLBACK times out is closed`, async () => {
    for (const step of ["BEGIN", "COMMIT", "ROLLBACK"]) {
      const { own, guarded, lent } = await setUp({ refuseLateQueries });
      own.unsent.add(step).add("");
      await assert.rejects(guarded(step === "ROLLBACK" ? soldOut : async () => {}), /timeout|has ended/);
      assert.deepEqual([own.isClosed, lent()], [true, 0]);
    }
  });

  test(`${mode}, a query that is queued behind COMMIT or ROLLBACK is refused`, async () => {
    for (const end of ["COMMIT", "ROLLBACK"]) {
      const { own, guarded } = await setUp({ refuseLateQueries });
      let late: Promise<unknown> | undefined;
      await guarded((tx) => {
        late = tx.query("INSERT 1").then(() => tx.query("INSERT 2").catch(String));
        return end === "COMMIT" ? undefined : soldOut();
      }).catch(() => {});
      assert.equal(await late, "Error: The transaction has ended");
      assert.deepEqual([own.sent, own.isClosed], [["BEGIN", "INSERT 1", end], false]);
    }
  });

  test(`${mode}, a library can close its connection, and the pool gets its reason`, async () => {
    const { own, pool, connect, guard } = await setUp({ refuseLateQueries });
    const reasons: unknown[] = [];
    pool.on("release", (reason) => reasons.push(reason));
    const reason = new Error("Stale");
    await guard(async () => {
      const connection = await connect();
      for (const text of ["BEGIN", "COMMIT"]) await connection.query(text);
      connection.release(reason);
    });
    assert.deepEqual([own.isClosed, reasons], [true, [reason]]);
  });
}

test("a COMMIT that is answered with ROLLBACK fails, with the failed query as its cause", async () => {
  const { script } = await setUp();
  const rolledBack = script("BEGIN", "fail 57014", "COMMIT");
  await assert.rejects(rolledBack, /has not committed/);
  await assert.rejects(rolledBack, hasCause("57014"));
});

test("a transaction that its library leaves open or rolls back in silence fails", async () => {
  const { own, script } = await setUp();
  await assert.rejects(script("BEGIN", "ROLLBACK", "COMMIT"), /has not committed/);
  assert.equal(own.isClosed, false);
  await assert.rejects(script("BEGIN", "INSERT"), /has not committed/);
  assert.equal(own.isClosed, true);
});

test("the last of several statements in one query decides", async () => {
  const { script } = await setUp();
  await script("BEGIN; SET", "INSERT; UPDATE; COMMIT");
  await assert.rejects(script("BEGIN", "COMMIT; BEGIN; ROLLBACK"), /has not committed/);
});

test("a BEGIN within a transaction fails it, before its COMMIT can commit the outer one", async () => {
  for (const nested of ["BEGIN", "SELECT; BEGIN"]) {
    const { own, script } = await setUp();
    await assert.rejects(script("BEGIN", "INSERT", nested, "COMMIT"), /BEGIN within a transaction/);
    assert.deepEqual([own.sent.includes("COMMIT"), own.isClosed], [false, true]);
  }
});

test("a wrapper of a proxy's query does not outlast its transaction", async () => {
  const { guarded } = await setUp({ refuseLateQueries: true });
  await guarded((tx) => void (tx.query = tx.query.bind(tx)));
  assert.deepEqual(await guarded((tx) => tx.query("SELECT")), { command: "SELECT" });
});

test("a connection that is released while a query runs is closed, and its queued queries are refused", async () => {
  const { own, connect, guard } = await setUp();
  const abandoned = guard(async () => {
    const connection = await connect();
    const queries = [connection.query("BEGIN"), connection.query("INSERT")].map((query) => query.catch(String));
    await Promise.resolve();
    connection.release();
    assert.deepEqual(await Promise.all(queries), ["Error: Connection terminated", "Error: The transaction has ended"]);
  });
  await assert.rejects(abandoned, /has not used the pool/);
  assert.equal(own.isClosed, true);
});

test("a connection that does not answer after an error is closed before the library gives up", async () => {
  const { own, guarded } = await setUp();
  const failing = guarded(async (tx) => {
    own.unsent.add("");
    await tx.query("fail 23505").catch(() => {});
    await assert.rejects(tx.query("ROLLBACK TO a"), { cause: new Error("Query read timeout") });
    assert.equal(own.isClosed, true);
    return soldOut();
  });
  await assert.rejects(failing, /has ended/);
  assert.deepEqual(own.sent, ["BEGIN", "fail 23505"]);
});

test("a lost connection frees its slot while its library still waits, and no cursor starts on it", async () => {
  const { own, guarded, lent } = await setUp();
  const cursor = new Cursor("SELECT");
  const failing = guarded(async (tx) => {
    own.lose();
    assert.equal(lent(), 0);
    void tx.query(cursor);
    await settle();
  });
  await assert.rejects(failing, /has ended/);
  assert.deepEqual(cursor.errors.map(String), ["Error: The transaction has ended"]);
});

test("a violation is permanent only if its transaction has ended before the connection is lost", async () => {
  for (const isRolledBack of [false, true]) {
    const { own, connect, guard } = await setUp();
    const failing = guard(async () => {
      await (await connect()).query("BEGIN");
      await own.query("fail 23505").catch(() => {});
      if (isRolledBack) await own.query("ROLLBACK");
      own.lose();
    });
    await assert.rejects(failing, isRolledBack ? FailedQuery : /has not committed/);
  }
});

test("a transaction that has committed succeeds, although its connection is then lost", async () => {
  const { own, connect, guard, lent } = await setUp();
  await guard(async () => {
    await connect();
    for (const text of ["BEGIN", "COMMIT"]) await own.query(text);
    own.lose();
    own.release();
  });
  assert.equal(lent(), 0);
});

test("a guarded transaction leaves no listener on its connection", async () => {
  const { own, guarded } = await setUp();
  await guarded(() => {});
  const listeners = own.listenerCount("error");
  await guarded(() => {});
  assert.equal(own.listenerCount("error"), listeners);
});

test("an unguarded transaction that loses its connection causes no warning", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => {});
  const { own, unguarded } = await setUp();
  await assert.rejects(
    unguarded(() => own.lose()),
    /terminated/,
  );
  await settle();
  assert.equal(warn.mock.callCount(), 0);
});

test("a connection that its library keeps is closed, and a late release or query does no harm", async () => {
  const { own, connect, guard, lent } = await setUp();
  await guard(async () => {
    const connection = await connect();
    for (const text of ["BEGIN", "COMMIT"]) await connection.query(text);
  });
  assert.deepEqual([own.isClosed, lent()], [true, 0]);
  own.release();
  await assert.rejects(own.query("INSERT"), /has ended/);
});

test("with refuseLateQueries, an earlier transaction can neither query nor release the next one's connection", async () => {
  const { own, guarded, lent } = await setUp({ refuseLateQueries: true });
  const earlier = await guarded((tx) => tx);
  await guarded(async (tx) => {
    await assert.rejects(earlier.query("INSERT"), /has ended/);
    earlier.release();
    assert.deepEqual([lent(), tx.status], [1, "T"]);
  });
  assert.deepEqual(own.sent, ["BEGIN", "COMMIT", "BEGIN", "COMMIT"]);
});

test("by default, a library gets the pool's own object, by which it may remember the connection", async () => {
  const { own, guarded } = await setUp();
  assert.equal(await guarded((tx) => tx), own);
  assert.equal(Object.hasOwn(own, "query"), false);
  assert.throws(() => own.release(), /already been released/);
});

test("a library's hook can use the connection after the commit", async () => {
  const { own, script } = await setUp();
  await script("BEGIN", "COMMIT", "SELECT");
  assert.deepEqual([own.sent, own.isClosed], [["BEGIN", "COMMIT", "SELECT"], false]);
});

test("a hook's failed query does not pass for the failure of a transaction that has committed", async () => {
  const { script } = await setUp();
  await script("BEGIN", "COMMIT", "fail 23505");
  await assert.rejects(script("BEGIN", "COMMIT", "BEGIN", "fail 23505", "ROLLBACK"), /has not committed/);
});

test("a library may discard a connection, or set one up in a transaction, before it begins", async () => {
  const { connect, guard, unguarded, script } = await setUp();
  await guard(async () => {
    const tested = await connect();
    await tested.query("SELECT");
    tested.release(true);
    await unguarded(() => {});
  });
  await script("BEGIN", "COMMIT", "BEGIN", "COMMIT");
  await assert.rejects(script("BEGIN", "COMMIT", "BEGIN", "fail 57014", "COMMIT"), /has not committed/);
});

test("only the error that has aborted the transaction decides whether it is permanent", async () => {
  const { script } = await setUp();
  const abortedBy = (code: string) =>
    script("BEGIN", "fail 23514", "ROLLBACK TO a", `fail ${code}`, "fail 25P02", "COMMIT");
  for (const code of ["0A000", "21000", "22012", "23505", "25001", "3B001", "42703", "P0001"]) {
    await assert.rejects(abortedBy(code), (error) => error instanceof FailedQuery && hasCause(code)(error));
  }
  for (const code of ["40001", "40P01", "55P03", "57014", "25006", "XX223"]) {
    await assert.rejects(abortedBy(code), /has not committed/);
  }
});

test("a constraint that is checked at the COMMIT is permanent too", async () => {
  const { own, guarded } = await setUp();
  own.commitError = "23503";
  await assert.rejects(
    guarded(() => {}),
    /A query has aborted the transaction: SQLSTATE 23503\. To go on/,
  );
  assert.equal(own.isClosed, false);
});

test("an attempt is retried unless a permanent error has aborted its transaction", async () => {
  const { guarded } = await setUp();
  const row = { id: "1", call: "[]", digest: "", expires: new Date(), error: null, body: null };
  const attempt = (code: string, outcome: Outcome) =>
    runAttempt<FakeClient>({
      database: {
        transaction: (run) => guarded(run),
        insert: () => {},
        find: (tx) => tx.query("fail 25P02") as never,
        update: () => {},
        prune: () => {},
      },
      row,
      timeoutMs: 1000,
      handle: (tx) => tx.query(`fail ${code}`).then(undefined, () => outcome) as Promise<Outcome>,
    });
  const succeeded: Outcome = { type: "succeeded", reply: { type: "reply", bytes: new Uint8Array() } };
  assert.equal(await attempt("23505", { type: "failed" }), undefined);
  await assert.rejects(attempt("23505", succeeded), FailedQuery);
  await assert.rejects(attempt("40001", { type: "failed" }), { code: "unavailable" });
  await assert.rejects(attempt("40001", succeeded), { code: "unavailable" });
});

test("queries with a callback are followed and refused like the others", async () => {
  const { own, pool, guard } = await setUp();
  const results: unknown[] = [];
  await guard(
    () =>
      new Promise<void>((resolve) => {
        pool.connect((_, client, release) => {
          const connection = client as unknown as FakeClient;
          const note: Callback = (error, answer) => results.push(error === null ? answer : (error as Error).message);
          assert.equal(connection.query("BEGIN", note), undefined);
          void connection.query("COMMIT", [], note);
          void connection.query("INSERT", (error: unknown) => (note(error), release(), resolve()), undefined);
        });
      }),
  );
  assert.deepEqual(results, [{ command: "BEGIN" }, { command: "COMMIT" }, "The transaction has ended"]);
  assert.equal(own.isClosed, false);
});

test("a cursor runs in its turn, and a late one gets an error", async () => {
  const { own, guarded } = await setUp({ refuseLateQueries: true });
  const [cursor, late] = [new Cursor("SELECT"), new Cursor("DELETE")];
  const ended = await guarded((tx) => (assert.equal(tx.query(cursor), cursor), tx));
  void ended.query(late);
  const toCallback = await new Promise((resolve) => void ended.query(new Cursor("DELETE"), resolve));
  assert.deepEqual([own.sent, own.emptyQueries], [["BEGIN", "SELECT", "COMMIT"], 1]);
  assert.deepEqual(cursor.errors, []);
  assert.deepEqual([...late.errors, toCallback].map(String), Array(2).fill("Error: The transaction has ended"));
});

test("a connection that was returned within a transaction is closed, and serves nobody", async (t) => {
  t.mock.method(process, "emitWarning", () => {});
  for (const left of [["BEGIN"], ["BEGIN", "fail 57014"]]) {
    for (const use of ["guarded", "plain"]) {
      const { own, pool, connect, guarded } = await setUp({ max: 1 });
      await connect();
      for (const text of left) await own.query(text).catch(settle);
      own.release();
      await (use === "guarded" ? guarded(() => {}) : pool.query("INSERT"));
      assert.deepEqual([own.sent, own.isClosed], [left, true]);
    }
  }
});

test("pool.query refuses to begin a transaction that it does not end", async () => {
  const { own, pool } = await setUp();
  const refusal = /through pool\.query/;
  for (const text of ["BEGIN", " begin;", "START TRANSACTION READ ONLY", "BEGIN; INSERT"])
    await assert.rejects(pool.query(text), refusal);
  for (const comments of ["-- name: open\r\n", "/* end of day */ /* a*b/c */", "/**/ -- one\n-- two\n"])
    await assert.rejects(pool.query(`${comments}BEGIN`), refusal);
  await assert.rejects(pool.query({ text: "BEGIN" }), refusal);
  assert.match(String(await new Promise((resolve) => pool.query("BEGIN", resolve))), refusal);
  assert.deepEqual(own.sent, []);
});

test("pool.query runs a whole transaction, and a statement that only contains BEGIN", async () => {
  const { own, pool } = await setUp();
  const texts = [
    "BEGIN; INSERT; COMMIT",
    "BEGIN; SELECT; ROLLBACK",
    "DO $$ BEGIN END $$",
    "SELECT 'BEGIN'",
    "/* transfer */ BEGIN; INSERT; COMMIT",
    "-- BEGIN\nSELECT",
    "/* a */ SELECT /* b */ begin",
    "/* a /* nested */ BEGIN */ SELECT",
  ];
  for (const text of texts) await pool.query(text);
  assert.equal(await new Promise((resolve) => pool.query("UPDATE", resolve)), undefined);
  assert.equal(own.sent.join("; "), [...texts, "UPDATE"].join("; "));
});

test("pool.query reaches a method that replaces its class's later", async (t) => {
  const { pool } = await setUp();
  const spy = t.mock.method(Object.getPrototypeOf(pool) as typeof pool, "query");
  await pool.query("INSERT");
  assert.equal(spy.mock.callCount(), 1);
});

test("a transaction that returns to the pool ends without a further checkout, with one warning", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => {});
  const { connect } = await setUp({ max: 3 });
  const [first, second, committing] = [await connect(), await connect(), await connect()];
  for (const connection of [first, second, committing]) await connection.query("BEGIN");
  void committing.query("COMMIT");
  committing.release();
  await settle();
  assert.deepEqual([committing.isClosed, warn.mock.callCount()], [false, 0]);
  first.release();
  second.release();
  await settle();
  assert.deepEqual([first.isClosed, second.isClosed, warn.mock.callCount()], [true, true, 1]);
  assert.match(String(warn.mock.calls[0]?.arguments[0]), /within a transaction/);
});

test("a query on an idle connection reaches pg at once, before its caller can change it", async () => {
  const { own, guarded } = await setUp();
  await guarded(async (tx) => {
    for (const text of ["INSERT 1", "INSERT 2"]) {
      const answer = tx.query(text);
      assert.equal(own.readyForQuery, false);
      await answer;
    }
  });
});

test("a callback in a query's configuration is followed too", async () => {
  const { own, connect, guard } = await setUp();
  await guard(async () => {
    const connection = await connect();
    for (const text of ["BEGIN", "COMMIT"]) {
      await new Promise((callback) => void connection.query({ text, callback } as never));
    }
    connection.release();
  });
  assert.deepEqual([own.sent, own.isClosed], [["BEGIN", "COMMIT"], false]);
});

test("nobody joins the transaction of a BEGIN that was unanswered when its connection was returned", async () => {
  const { own, pool, connect, lent } = await setUp();
  await connect();
  const resume = own.stall();
  void own.query("BEGIN");
  own.release();
  await Promise.all([pool.query("INSERT"), settle().then(resume)]);
  assert.deepEqual([own.sent, own.isClosed, lent()], [["BEGIN"], true, 0]);
});

test("nobody waits for a connection that was returned within a stalled transaction, even twice", async () => {
  const { own, pool, connect } = await setUp();
  await (await connect()).query("BEGIN");
  const resume = own.stall();
  void own.query("COMMIT");
  own.release();
  await pool.query("INSERT");
  own.release();
  resume();
  await settle();
  assert.deepEqual(own.sent, ["BEGIN", "COMMIT"]);
});

test("a pool's listener can send a query at each checkout", async () => {
  const { own, pool, guarded } = await setUp();
  pool.on("acquire", (connection) => void connection.query("SET"));
  await guarded(() => {});
  await pool.query("INSERT");
  assert.deepEqual([own.sent, pool.totalCount], [["SET", "BEGIN", "COMMIT", "SET", "INSERT"], 1]);
});

test("a checkout fails if the pool's listener begins a transaction on every connection", async () => {
  const { pool, lent } = await setUp();
  let tried = 0;
  pool.on("acquire", (connection) => void (tried++, connection.query("BEGIN")));
  await assert.rejects(pool.query("INSERT"), /no connection that is outside a transaction/);
  assert.deepEqual([tried, lent()], [100, 0]);
});

test("a connection that was returned before the answer to its COMMIT is kept, unless it stays silent", async (t) => {
  t.mock.method(process, "emitWarning", () => {});
  for (const isSilent of [false, true]) {
    const { own, pool, connect } = await setUp({ max: 1 });
    await (await connect()).query("BEGIN");
    if (isSilent) own.unsent.add("");
    void own.query("COMMIT");
    own.release();
    await pool.query("INSERT");
    assert.deepEqual([own.sent, own.isClosed], [["BEGIN", "COMMIT", ...(isSilent ? [] : ["INSERT"])], isSilent]);
  }
});

test("other users get the pool's own connections, also during a guarded transaction and after it", async () => {
  const { connect, guard, guarded } = await setUp();
  const isIntercepted = (connection: FakeClient) => Object.hasOwn(connection, "query");
  const other = await guarded(connect);
  assert.deepEqual([isIntercepted(other), other.isClosed], [false, false]);
  let later: Promise<FakeClient> | undefined;
  await assert.rejects(guard(() => ((later = settle().then(connect)), soldOut())));
  assert.equal(isIntercepted((await later) as FakeClient), false);
});

test("a failed checkout calls back as pg does", async () => {
  const { pool } = await setUp();
  await pool.end();
  const [error, connection, release] = await new Promise<unknown[]>((resolve) => {
    pool.connect((...results) => resolve(results));
  });
  assert.match(String(error), /after calling end/);
  assert.deepEqual([connection, typeof release], [undefined, "function"]);
});

test("a lost connection does not end the process, whether it is idle or lent", async () => {
  const { own, pool, connect } = await setUp();
  own.emit("error", new Error("Connection terminated"));
  assert.equal(pool.totalCount, 0);
  (await connect()).release();
  const connection = await connect();
  assert.equal(connection.listenerCount("error"), 1);
  connection.emit("error", new Error("Connection terminated"));
});

test("a connection that arrives after its library has stopped waiting returns to the pool", async () => {
  const { own, connect, guard, lent } = await setUp({ max: 1 });
  await connect();
  let waiting: Promise<unknown> | undefined;
  await assert.rejects(guard(() => ((waiting = connect().catch(String)), soldOut())));
  own.release();
  assert.equal(await waiting, "Error: The transaction has ended");
  assert.deepEqual([own.isClosed, lent()], [false, 0]);
});

test("guards of one pool can be nested, and add no further listeners", async () => {
  const { own, pool, guarded } = await setUp();
  const outer = transactionGuard(pool, { refuseLateQueries: true });
  const ended = await outer(() => guarded((tx) => tx));
  await assert.rejects(ended.query("INSERT"), /has ended/);
  assert.deepEqual([own.isClosed, pool.listenerCount("acquire")], [false, 1]);
});

test("a guard inside a transaction guards a transaction of its own", async () => {
  const { guarded, script } = await setUp();
  await guarded(() => assert.rejects(script("BEGIN", "ROLLBACK"), /has not committed/));
});

test("guards of two pools can be nested, and each needs a transaction on its own pool", async () => {
  const [a, b] = [await setUp(), await setUp()];
  await a.guard(() => b.guard(() => a.unguarded(() => b.unguarded(() => {}))));
  await assert.rejects(
    a.guard(() => b.guarded(() => {})),
    { name: "TypeError", message: /has not used the pool/ },
  );
});

test("a transaction that starts only when it is awaited is guarded", async () => {
  const { guard, unguarded } = await setUp();
  // oxlint-disable-next-line unicorn/no-thenable -- as a query builder is
  const lazy: PromiseLike<number> = { then: (...handlers) => unguarded(() => 7).then(...handlers) };
  assert.equal(await guard(() => lazy), 7);
});

test("a pg that does not report the transaction status fails guarded transactions only", async () => {
  const { own, guarded, unguarded, lent } = await setUp();
  Object.assign(own, { getTransactionStatus: undefined });
  await assert.rejects(
    guarded(() => {}),
    /needs a pool of pg 8\.21/,
  );
  assert.deepEqual([own.sent, lent()], [[], 0]);
  await unguarded(() => {});
});

test("a refuseLateQueries that is no boolean is refused", async () => {
  const { pool } = await setUp();
  assert.throws(() => transactionGuard(pool, { refuseLateQueries: "yes" as never }), /Option refuseLateQueries/);
});
