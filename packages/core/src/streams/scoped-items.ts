import { type AsyncScope, keepScope } from "../system/async-scope.ts";

type AnyIterator = AsyncIterator<unknown> | Iterator<unknown>;

/** An async iterable whose source runs in the async context of its creator, not of its reader. */
export class ScopedItems implements AsyncIterable<unknown> {
  /** Whether all readers share one iterator, as those of a generator do. */
  readonly isSingleUse: boolean;
  readonly #open: () => AnyIterator;
  readonly #scope: AsyncScope;

  /** Creates an iterable that calls `open` for the source's iterator, and runs each of its steps in `scope`. */
  constructor(
    open: () => AnyIterator,
    scope: AsyncScope = keepScope(),
    { isSingleUse = false }: { isSingleUse?: boolean } = {},
  ) {
    this.#open = open;
    this.#scope = scope;
    this.isSingleUse = isSingleUse;
  }

  [Symbol.asyncIterator](): AsyncIterator<unknown> {
    const scope = this.#scope;
    const source = scope.runInAsyncScope(this.#open);
    const scoped: Record<string, unknown> = {};
    for (const name of ["next", "return", "throw"] as const) {
      const step = source[name] as ((value?: unknown) => unknown) | undefined;
      // Readers ask whether there is a `return`.
      if (step !== undefined) scoped[name] = (value?: unknown) => scope.runInAsyncScope(step, source, value);
    }
    return scoped as unknown as AsyncIterator<unknown>;
  }
}
