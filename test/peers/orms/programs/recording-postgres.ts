import type { DatabaseReplyStore } from "pipit";
import * as postgres from "pipit/server/postgres";

/* Stands in for `pipit/server/postgres` in the manual's code, so that the suite can make more stores, and run a hook inside the guard. */

/** A slow machine needs more than the default. */
const timeoutMs = 60_000;

/** Each function makes a store like one that the manual's code has made. */
export const recordedStores: (() => DatabaseReplyStore<object>)[] = [];

export function postgresReplyStore(
  pool: postgres.PostgresPool,
  options?: postgres.PostgresReplyStoreOptions,
): DatabaseReplyStore<object> {
  const open = () => postgres.postgresReplyStore(pool, { timeoutMs, ...options });
  recordedStores.push(open);
  return open();
}

/** By transaction object, what runs after its commit. */
export const commitHooks: WeakMap<object, () => PromiseLike<unknown>> = new WeakMap();

/** Runs a transaction's hook, at most once. */
export async function runCommitHook(transaction: object): Promise<void> {
  const hook = commitHooks.get(transaction);
  commitHooks.delete(transaction);
  await hook?.();
}

export const transactionGuard: typeof postgres.transactionGuard = (...args) => {
  const guard = postgres.transactionGuard(...args);
  return (transaction) =>
    guard(async () => {
      const result = await transaction();
      await runCommitHook((result as { readonly transaction: object }).transaction);
      return result;
    });
};
