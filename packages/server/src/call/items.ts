import { assertIterable, iterateSource } from "@pipit/core/internal";

/**
 * The iterator of what a streaming handler returned.
 *
 * @throws TypeError when it cannot be iterated
 */
export function iteratorOf(items: unknown): AsyncIterator<unknown> | Iterator<unknown> {
  assertIterable(items, "A streaming handler must return");
  return iterateSource(items);
}

/** What a streaming handler returned, for interceptors: always asynchronous. */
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
