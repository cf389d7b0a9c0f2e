import type { Items } from "../contract/contract.ts";
import { syncResult } from "../support/user-function.ts";

type AnyIterator = AsyncIterator<unknown> | Iterator<unknown>;

/** What a stream of Node has beside its iterator. */
interface NodeStream extends AsyncIterable<unknown> {
  on(event: "error", listener: (error: unknown) => void): unknown;
  destroy(): unknown;
}

/**
 * Takes charge of a source that is read later, or never. A stream of Node, such as a file that is missing, tells its failure by an event, which
 * ends the process if nobody listens; and its iterator listens only once it has been asked for an item.
 *
 * @param onError called when a stream of Node fails, also before it is read. Its iterator throws the same error
 */
export function guardSource(source: unknown, onError: (error: unknown) => void = ignore): void {
  if (isNodeStream(source)) source.on("error", onError);
}

/** @throws TypeError that begins with `wanted`, when `source` cannot be iterated */
export function assertIterable(source: unknown, wanted: string): asserts source is Items<unknown> {
  const items = source as Partial<AsyncIterable<unknown> & Iterable<unknown>> | null | undefined;
  if (typeof items?.[Symbol.asyncIterator] === "function" || typeof items?.[Symbol.iterator] === "function") return;
  throw new TypeError(`${wanted} an Iterable or AsyncIterable, got ${source === null ? "null" : typeof source}`);
}

/** The iterator of a source. Its `return()` closes a stream of Node also if nothing was read from it. */
export function iterateSource(source: Items<unknown>): AnyIterator {
  // A string is iterable too, and `in` does not take it.
  const items = source as Partial<AsyncIterable<unknown>> & Iterable<unknown>;
  const iterator = syncResult("[Symbol.asyncIterator]()", items[Symbol.asyncIterator]?.());
  if (iterator === undefined) return syncResult("[Symbol.iterator]()", items[Symbol.iterator]());
  return isNodeStream(source) ? new ClosingIterator(source, iterator) : iterator;
}

/** Node's iterator of a stream is a generator, which does nothing at its `return()` if it was never asked for an item. */
class ClosingIterator implements AsyncIterator<unknown> {
  readonly #stream: NodeStream;
  readonly #items: AsyncIterator<unknown>;

  constructor(stream: NodeStream, items: AsyncIterator<unknown>) {
    this.#stream = stream;
    this.#items = items;
    guardSource(stream);
  }

  next(): Promise<IteratorResult<unknown>> {
    return this.#items.next();
  }

  async return(): Promise<IteratorResult<unknown>> {
    this.#stream.destroy();
    return (await this.#items.return?.()) ?? { value: undefined, done: true };
  }
}

function isNodeStream(source: unknown): source is NodeStream {
  const stream = source as Partial<NodeStream> | null | undefined;
  return typeof stream?.on === "function" && typeof stream.destroy === "function";
}

function ignore(): void {}
