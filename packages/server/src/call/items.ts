import { assertIterable, iterateSource } from "@pipit/core/internal";

/**
 * The iterator of a streaming handler's result.
 *
 * @throws TypeError if the result is not iterable
 */
export function iteratorOf(items: unknown): AsyncIterator<unknown> | Iterator<unknown> {
  assertIterable(items, "A streaming handler must return");
  return iterateSource(items);
}

/** Converts a streaming handler's result to an async iterable, for interceptors. */
export function toAsyncIterable(items: unknown): AsyncIterable<unknown> {
  const iterator = iteratorOf(items);
  if (typeof (items as Partial<AsyncIterable<unknown>>)[Symbol.asyncIterator] === "function") {
    return { [Symbol.asyncIterator]: () => iterator as AsyncIterator<unknown> };
  }
  return {
    [Symbol.asyncIterator]: () => ({
      next: async () => iterator.next(),
      return: async () => (await iterator.return?.()) ?? { value: undefined, done: true },
    }),
  };
}
