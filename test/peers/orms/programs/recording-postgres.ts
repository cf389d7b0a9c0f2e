import * as postgres from "pipit/server/postgres";

/* Stands in for `pipit/server/postgres` in the manual's code, so that the suite can run a hook inside the guard. */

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
