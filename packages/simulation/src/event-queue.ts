/** A scheduled event. */
interface Entry<T> {
  readonly atMs: number;
  /** Insertion order. Breaks ties between events with the same time, so that runs are deterministic. */
  readonly sequence: number;
  readonly value: T;
  cancelled: boolean;
}

/**
 * A priority queue of events, ordered by time and then by insertion. `push` and `shift` cost O(log n). A cancelled
 * event stays in the heap until it reaches the top, and is then skipped.
 */
export class EventQueue<T> {
  readonly #heap: Entry<T>[] = [];
  #pushed = 0;
  #size = 0;

  /** Number of pending events, excluding cancelled events. */
  get size(): number {
    return this.#size;
  }

  /** The time of the earliest event, or undefined if the queue is empty. */
  get nextAtMs(): number | undefined {
    this.#dropCancelled();
    return this.#heap[0]?.atMs;
  }

  /** Adds an event. Returns a function that cancels it; calling that late or twice does nothing. */
  push(atMs: number, value: T): () => void {
    if (Number.isNaN(atMs)) throw new RangeError("Event time: expected a number of milliseconds, got NaN");
    const entry: Entry<T> = { atMs, sequence: this.#pushed++, value, cancelled: false };
    this.#heap.push(entry);
    this.#size++;
    this.#siftUp(this.#heap.length - 1);
    return () => this.#cancel(entry);
  }

  /** Removes and returns the earliest event, or returns undefined if the queue is empty. */
  shift(): { readonly atMs: number; readonly value: T } | undefined {
    this.#dropCancelled();
    const first = this.#takeRoot();
    if (first === undefined) return undefined;
    this.#size--;
    first.cancelled = true;
    return { atMs: first.atMs, value: first.value };
  }

  #cancel(entry: Entry<T>): void {
    if (entry.cancelled) return;
    entry.cancelled = true;
    this.#size--;
  }

  #dropCancelled(): void {
    while (this.#heap[0]?.cancelled === true) this.#takeRoot();
  }

  #takeRoot(): Entry<T> | undefined {
    const root = this.#heap[0];
    const last = this.#heap.pop();
    if (root === undefined || last === undefined || root === last) return root;
    this.#heap[0] = last;
    this.#siftDown();
    return root;
  }

  #siftUp(start: number): void {
    let at = start;
    while (at > 0) {
      const above = (at - 1) >> 1;
      if (!this.#swapIfEarlier(at, above)) return;
      at = above;
    }
  }

  #siftDown(): void {
    const heap = this.#heap;
    let at = 0;
    for (;;) {
      const left = 2 * at + 1;
      const right = left + 1;
      if (left >= heap.length) return;
      const child = right < heap.length && this.#isEarlier(right, left) ? right : left;
      if (!this.#swapIfEarlier(child, at)) return;
      at = child;
    }
  }

  #swapIfEarlier(child: number, parent: number): boolean {
    if (!this.#isEarlier(child, parent)) return false;
    const heap = this.#heap;
    const moved = heap[child] as Entry<T>;
    heap[child] = heap[parent] as Entry<T>;
    heap[parent] = moved;
    return true;
  }

  #isEarlier(one: number, other: number): boolean {
    const a = this.#heap[one] as Entry<T>;
    const b = this.#heap[other] as Entry<T>;
    return a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence);
  }
}
