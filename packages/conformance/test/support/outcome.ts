import { isRpcError, type RpcError } from "pipit";

/** The value or error of a settled promise. */
export type Outcome<T> = { readonly value: T } | { readonly error: RpcError };

/** Resolves with the value or error of a call. Rejects with errors that are not an `RpcError`. */
export async function outcome<T>(promise: PromiseLike<T>): Promise<Outcome<T>> {
  try {
    return { value: await promise };
  } catch (error) {
    if (!isRpcError(error)) throw error;
    return { error };
  }
}

/** Resolves with the error of a call. Rejects if the call succeeds. */
export async function failure(promise: PromiseLike<unknown>): Promise<RpcError> {
  const end = await outcome(promise);
  if ("error" in end) return end.error;
  throw new Error(`Expected a failed call, got ${JSON.stringify(end.value)}`);
}

/** Reads all items, and returns them with the error that ended the iteration, if any. */
export async function collect<T>(
  items: AsyncIterable<T>,
): Promise<{ readonly items: T[]; readonly error: RpcError | undefined }> {
  const seen: T[] = [];
  try {
    for await (const item of items) seen.push(item);
  } catch (error) {
    if (!isRpcError(error)) throw error;
    return { items: seen, error };
  }
  return { items: seen, error: undefined };
}

/** A promise with its `resolve` and `reject`. */
export function deferred<T = void>(): {
  readonly promise: Promise<T>;
  resolve(value: T): void;
  reject(error: unknown): void;
} {
  let resolve: (value: T) => void = () => undefined;
  let reject: (error: unknown) => void = () => undefined;
  const promise = new Promise<T>((onResolve, onReject) => {
    resolve = onResolve;
    reject = onReject;
  });
  return { promise, resolve: (value) => resolve(value), reject: (error) => reject(error) };
}

/** The id with which a server has replaced the text of an error. */
export function errorIdIn(error: Error | undefined): string | undefined {
  return /\berror id (\w+)/.exec(error?.message ?? "")?.[1];
}
