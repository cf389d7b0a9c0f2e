/** A FIFO queue. `Array.prototype.shift` copies the whole array once it has more than about 16,000 items. */
export class Queue<T> {
  #added: T[] = [];
  /** The oldest items, last first. */
  #oldest: T[] = [];

  get length(): number {
    return this.#added.length + this.#oldest.length;
  }

  push(item: T): void {
    this.#added.push(item);
  }

  /** The item that {@link shift} would return. */
  peek(): T | undefined {
    return this.#oldest.length === 0 ? this.#added[0] : this.#oldest.at(-1);
  }

  shift(): T | undefined {
    if (this.#oldest.length === 0) [this.#oldest, this.#added] = [this.#added.reverse(), this.#oldest];
    return this.#oldest.pop();
  }
}
