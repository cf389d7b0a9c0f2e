import { databaseReplyStore, type DatabaseReplyStoreOptions, type ReplyRow } from "pipit";
import { afterCommit, beforeCommit, ignoringErrors, throughDb } from "../contract.ts";
import { recorded } from "./recording-pipit.ts";
import { commitHooks, recordedStores, runCommitHook } from "./recording-postgres.ts";
import { runShop } from "./shop.ts";

/** The exports of a library's `queries` in `libraries.ts`. */
interface Queries {
  /** Takes the same queries as a transaction, but runs them on the pool. */
  readonly outside: object;
  readonly execute: (transaction: object, sql: string) => PromiseLike<unknown>;
  /** Only for `databaseReplyStore`. */
  readonly upsert: (transaction: object, row: ReplyRow) => PromiseLike<unknown>;
  readonly addOrder?: (transaction: object, item: string) => PromiseLike<unknown>;
  /** The library's ordinary transaction call. */
  readonly unguarded: (run: (transaction: object) => Promise<void>) => PromiseLike<unknown>;
  /** Registers a hook with a library that runs hooks between the COMMIT and the release of the connection. */
  readonly onCommit?: (hook: (transaction: object) => Promise<void>) => unknown;
}

/** Serves the shop with the manual's store, which must have been imported. It can also open stores with a mistake. */
export function runOrmShop({ outside, execute, upsert, addOrder, unguarded, onCommit }: Queries): Promise<void> {
  const manual = recorded[0] as DatabaseReplyStoreOptions<object>;
  const mistakes: Record<string, Partial<DatabaseReplyStoreOptions<object>>> = {
    "an upsert": { insert: upsert },
    "no transaction": { transaction: (run) => run(outside) },
    "an insert outside the transaction": { insert: (_, row) => manual.insert(outside, row) },
    "a find outside the transaction": { find: (_, id) => manual.find(outside, id) },
  };
  onCommit?.(runCommitHook);
  const transactionsOfItems = new Map<string, object>();
  const lastStatements = new WeakMap<object, string>();

  /** The store's last query before the COMMIT. */
  const update: typeof manual.update = async (transaction, id, reply) => {
    await manual.update(transaction, id, reply);
    const sql = lastStatements.get(transaction);
    if (sql !== undefined) await Promise.allSettled([execute(transaction, sql)]);
  };

  async function executeStep(transaction: object, step: string): Promise<void> {
    if (step.startsWith(ignoringErrors))
      await Promise.allSettled([execute(transaction, step.replace(ignoringErrors, ""))]);
    else if (step.startsWith(beforeCommit)) lastStatements.set(transaction, step.replace(beforeCommit, ""));
    else if (step.startsWith(afterCommit))
      commitHooks.set(transaction, () => execute(transaction, step.replace(afterCommit, "")));
    else if (step.startsWith(throughDb)) await execute(outside, step.replace(throughDb, ""));
    else await execute(transaction, step);
  }

  function executeOn(on: string, statements: readonly string[]): Promise<unknown> {
    const executeAll = async (target: object): Promise<void> => {
      for (const sql of statements) await execute(target, sql);
    };
    if (on === "an unguarded transaction") return Promise.resolve(unguarded(executeAll));
    const target = on === "the pool" ? outside : transactionsOfItems.get(on);
    if (target === undefined) throw new Error(`No handler has run for ${on}`);
    return executeAll(target);
  }

  return runShop((kind) => {
    const store = recordedStores[0]?.() ?? databaseReplyStore({ ...manual, update, ...mistakes[kind] });
    return {
      store,
      execute: (context, step) => executeStep(store.transactionOf(context), step),
      executeOn,
      addOrder(context, item) {
        const transaction = store.transactionOf(context);
        transactionsOfItems.set(item, transaction);
        return addOrder?.(transaction, item) ?? execute(transaction, `INSERT INTO orders (item) VALUES ('${item}')`);
      },
      async addManyOrders(context, item) {
        const transaction = store.transactionOf(context);
        for (let i = 0; i < 100; i++) await execute(transaction, `INSERT INTO orders (item) VALUES ('${item}')`);
      },
    };
  });
}
