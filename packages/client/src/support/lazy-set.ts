const nothing: readonly never[] = [];

/**
 * A set that allocates its memory with the first item. A client has several that mostly stay empty; each would take 180
 * bytes.
 */
export class LazySet<T> implements Iterable<T> {
  #items: Set<T> | undefined = undefined;

  get size(): number {
    return this.#items === undefined ? 0 : this.#items.size;
  }

  add(item: T): void {
    (this.#items ??= new Set()).add(item);
  }

  /** Removes an item. Returns whether it was in the set. */
  delete(item: T): boolean {
    return this.#items?.delete(item) ?? false;
  }

  [Symbol.iterator](): Iterator<T> {
    return (this.#items ?? nothing)[Symbol.iterator]();
  }
}
