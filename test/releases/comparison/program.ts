import { isRpcError } from "pipit";

/**
 * What a program has observed, by name. Record what a user relies on, such as "all calls succeed". Leave out what
 * tuning may change, such as exact times and the texts of errors.
 */
export type Observations = Readonly<Record<string, unknown>>;

/** A program with a variant for each transport. It uses only the API of its first version, and asserts nothing. */
export type Program = Readonly<Record<string, () => Promise<Observations>>>;

/** Resolves with a call's reply, or with the code of its error. */
export async function replyOrCode<T>(call: PromiseLike<T>): Promise<T | string> {
  try {
    return await call;
  } catch (error) {
    if (isRpcError(error)) return error.code;
    throw error;
  }
}

/** Starts `count` calls at once. Resolves with their distinct replies and error codes, sorted. */
export async function burst(count: number, call: (index: number) => PromiseLike<string>): Promise<string[]> {
  const results = await Promise.all(Array.from({ length: count }, (_, index) => replyOrCode(call(index))));
  return [...new Set(results)].sort();
}

/** Reads a stream to its end. If it fails, the last element is the code of the error. */
export async function itemsOf<T>(stream: AsyncIterable<T>): Promise<(T | string)[]> {
  const items: T[] = [];
  const read = async (): Promise<undefined> => {
    for await (const item of stream) items.push(item);
  };
  const code = await replyOrCode(read());
  return code === undefined ? items : [...items, code];
}
