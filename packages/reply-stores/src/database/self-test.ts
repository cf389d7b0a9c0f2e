import { type Awaitable, systemRandom } from "@pipit/core";
import { messageOf, toHex } from "@pipit/core/internal";
import type { DatabaseReplyStoreOptions } from "./options.ts";
import { Misuse } from "./outcome.ts";
import { columnsOf, dateIn, type FoundRow, isSameRow, type ReplyRow } from "./reply-row.ts";
import { minCallLength } from "./stored-schemas.ts";
import { inTransaction } from "./transactions.ts";

/** The timeout of each transaction of the test, in milliseconds. */
const timeoutMs = 60_000;
/** The life of the test's rows, in milliseconds. Not short, since `prune` in MySQL also locks the next row to expire. */
const rowTtlMs = 86_400_000;

const mistakes = {
  noTransaction: "Option transaction must pass its transaction object to `run`",
  noRollback: "Option transaction must roll back if `run` rejects, and option insert must use that transaction",
  duplicate: "Option insert must run its query, and fail if the id exists: use a primary key, and no upsert",
  unknownId: "Option find must return null or undefined, not a list or another row, if no row has the id",
  notFound: "Option find must use its transaction, and return the row that option insert has written",
  changed: "Options insert and find must keep every column as it is: body as bytes, and the others as text",
  notUpdated: "Option update must use its transaction, and write body as bytes",
  otherRow: "Option update must change only the row with the given id",
};

/** The error for a table that cannot store schemas, without which a retry across a deployment could get swapped fields. */
export const narrowColumn: string =
  `The column call of the reply table must hold ${minCallLength} characters, for the schema of this method's reply. ` +
  "Change it to TEXT";

/**
 * Checks a store's table before a call.
 *
 * @param hasSchemas whether the call's row has schemas
 * @param timeoutMs as for the option `transaction`
 * @throws Misuse if the call must not run, or any other error if the database has failed
 */
export type TableCheck = (hasSchemas: boolean, timeoutMs: number) => Promise<void>;

/** Returns the check of a user's store. Until there is a result, each call runs it, so that none waits on a dead connection. */
export function selfTestOf<Transaction>(options: DatabaseReplyStoreOptions<Transaction>): TableCheck {
  let verdict: { readonly mistake: string | undefined } | undefined;
  let isWide = false;
  return async (hasSchemas) => {
    if (verdict === undefined) {
      const mistake = await findMistake(options);
      // Of tests that ran at the same time, one that has found a mistake is right.
      verdict = { mistake: (verdict as { readonly mistake?: string } | undefined)?.mistake ?? mistake };
    }
    if (verdict.mistake !== undefined) throw new Misuse(verdict.mistake);
    if (!hasSchemas || isWide) return;
    // A narrow column is tested again for each call, so that changing it needs no restart.
    if (!(await canStoreSchemas(options))) throw new Misuse(narrowColumn);
    isWide = true;
  };
}

/**
 * Tests the user's functions, since a wrong one can run a handler twice without any error. It writes rows with random
 * ids, in transactions that roll back. It does not test `prune`, whose locks would wait for running calls.
 *
 * @returns the description of a mistake, or undefined if none was found
 * @throws Error if a query fails, which proves nothing, since the database may be down
 */
export async function findMistake<Transaction>(
  options: DatabaseReplyStoreOptions<Transaction>,
): Promise<string | undefined> {
  const test = new SelfTest(options);
  return (await test.claims()) ?? test.replies();
}

/**
 * Whether the column `call` is wide enough for schemas. A `VARCHAR(255)` is not.
 *
 * @throws Error if the long row fails, which proves nothing, since the database may be busy or down
 */
export async function canStoreSchemas<Transaction>(options: DatabaseReplyStoreOptions<Transaction>): Promise<boolean> {
  try {
    return await new SelfTest(options).keepsCall(minCallLength);
  } catch (cause) {
    throw new Error(`${messageOf(cause)}. If the row is too long: ${narrowColumn}`, { cause });
  }
}

class SelfTest<Transaction> {
  readonly #database: DatabaseReplyStoreOptions<Transaction>;

  constructor(database: DatabaseReplyStoreOptions<Transaction>) {
    this.#database = database;
  }

  /** Tests that a row can be inserted only once, and that it is gone after a rollback. */
  async claims(): Promise<string | undefined> {
    const row = randomRow();
    const mistake = await this.#rolledBack(async (transaction) => {
      if (Object(transaction) !== transaction) return mistakes.noTransaction;
      await this.#insert(transaction, row);
      return this.#duplicate(transaction, row);
    });
    if (mistake === mistakes.noTransaction) return mistake;
    const left = await inTransaction(this.#database, timeoutMs, (transaction) => this.#find(transaction, row));
    if (left) return left.digest === row.digest ? mistakes.noRollback : mistakes.unknownId;
    return mistake;
  }

  /** Tests that replies and errors are read as they were written, each from its own row. */
  replies(): Promise<string | undefined> {
    // These bytes are no valid UTF-8, so they do not survive a column of text.
    const bytes = Uint8Array.of(0, 255);
    const reply = columnsOf({ type: "reply", bytes });
    const claimed = randomRow();
    const failed = { ...randomRow(), ...columnsOf({ type: "error", code: "not_found", message: "", data: bytes }) };
    return this.#rolledBack(async (transaction) => {
      for (const row of [claimed, failed]) {
        await this.#insert(transaction, row);
        const found = await this.#find(transaction, row);
        if (!found) return mistakes.notFound;
        if (found.digest === claimed.digest && row !== claimed) return mistakes.unknownId;
        if (!isSameRow(found, row)) return mistakes.changed;
      }
      await named("update", () => this.#database.update(transaction, claimed.id, { ...reply }));
      if (!(await this.#has(transaction, { ...claimed, ...reply }))) return mistakes.notUpdated;
      if (!(await this.#has(transaction, failed))) return mistakes.otherRow;
      // Once more, since a lost connection also makes an upsert fail.
      return this.#duplicate(transaction, claimed);
    });
  }

  /** Whether a `call` of this even length is read as it was written. MySQL may truncate it silently. */
  async keepsCall(length: number): Promise<boolean> {
    // Random, since a size limit may apply after compression.
    const padding = toHex(systemRandom.bytes((length - '["self-test",""]'.length) / 2));
    const row = { ...randomRow(), call: JSON.stringify(["self-test", padding]) };
    const mistake = await this.#rolledBack(async (transaction) => {
      await this.#insert(transaction, row);
      return (await this.#has(transaction, row)) ? undefined : mistakes.changed;
    });
    return mistake === undefined;
  }

  /** Inserts an existing row. No query may follow, since a failed one ends the transaction in some databases. */
  #duplicate(transaction: Transaction, row: ReplyRow): Promise<string | undefined> {
    return this.#insert(transaction, row).then(
      () => mistakes.duplicate,
      () => undefined,
    );
  }

  #insert(transaction: Transaction, row: ReplyRow): Promise<unknown> {
    return named("insert", () => this.#database.insert(transaction, { ...row }));
  }

  #find(transaction: Transaction, { id }: ReplyRow): Promise<FoundRow | null | undefined> {
    return named("find", () => this.#database.find(transaction, id));
  }

  async #has(transaction: Transaction, row: ReplyRow): Promise<boolean> {
    const found = await this.#find(transaction, row);
    return found ? isSameRow(found, row) : false;
  }

  /** Returns the result of `work`, after rolling it back. */
  async #rolledBack(work: (transaction: Transaction) => Promise<string | undefined>): Promise<string | undefined> {
    let outcome: { readonly mistake: string | undefined } | { readonly error: unknown } | undefined;
    try {
      return await inTransaction(this.#database, timeoutMs, async (transaction) => {
        outcome = await work(transaction).then(
          (mistake) => ({ mistake }),
          (error: unknown) => ({ error }),
        );
        throw new Error("Pipit has tested the reply store, and rolls the test back");
      });
    } catch (error) {
      if (outcome === undefined) throw error;
      if ("error" in outcome) throw outcome.error;
      return outcome.mistake;
    }
  }
}

function randomRow(): ReplyRow {
  const id = toHex(systemRandom.bytes(32));
  return { id, call: '["self-test"]', digest: id, expires: dateIn(rowTtlMs), error: null, body: null };
}

/** Runs a query of the user, and adds the name of its option to an error. */
async function named<T>(option: string, query: () => Awaitable<T>): Promise<T> {
  try {
    return await query();
  } catch (cause) {
    throw new Error(`Option ${option} failed in the reply store's self-test: ${messageOf(cause)}`, { cause });
  }
}
