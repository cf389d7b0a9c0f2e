import type { Awaitable } from "@pipit/core";
import type { DatabaseReplyStoreOptions } from "./options.ts";

/**
 * Runs `work` in a transaction of the user's library, and returns its result after the commit.
 *
 * @param work `isOpen` is false once the library has reported the transaction's end, which a timeout can make it do early
 * @throws the library's error, or TypeError if the option `transaction` does not wait for `work` or hides its error
 */
export async function inTransaction<Transaction, T>(
  database: DatabaseReplyStoreOptions<Transaction>,
  timeoutMs: number,
  work: (transaction: Transaction, isOpen: () => boolean) => Awaitable<T>,
): Promise<T> {
  let isOpen = true;
  let result: { readonly transaction: unknown; readonly value: T } | undefined;
  const run = async <Own>(transaction: Own): Promise<{ readonly transaction: Own }> => {
    // A synchronous library ends its transaction at the first `await`. Nothing may be written after that.
    await Promise.resolve();
    if (!isOpen) return { transaction };
    const done = { transaction, value: await work(transaction as unknown as Transaction, () => isOpen) };
    result = done;
    return done;
  };
  try {
    const returned = await database.transaction(run, timeoutMs);
    if (result !== undefined && returned === result) return result.value;
    throw new TypeError("Option transaction must wait for `run`, and return its result after the commit");
  } finally {
    isOpen = false;
  }
}
