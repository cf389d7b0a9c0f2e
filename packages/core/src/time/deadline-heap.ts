/** An entry of a {@link DeadlineHeap}. Only the heap writes these fields. */
export interface HeapEntry {
  atMs: number;
  /** Insertion sequence number, which orders entries that have the same deadline. */
  order: number;
  /** The entry's index in the heap's array; −1 while the entry is not in the heap. */
  slot: number;
}

/**
 * An indexed binary heap of deadlines, so setting, moving and cancelling cost O(log n). Deadlines with the same time
 * come first in the order in which they were set, so that simulated runs are deterministic.
 */
export class DeadlineHeap<T extends HeapEntry> {
  readonly #heap: T[] = [];
  #order = 0;

  /** The heap's entry with the earliest deadline; undefined if the heap is empty. */
  get first(): T | undefined {
    return this.#heap[0];
  }

  get size(): number {
    return this.#heap.length;
  }

  /** Adds an entry to the heap with the deadline `atMs`, or reschedules it if it is already in the heap. */
  set(deadline: T, atMs: number): void {
    deadline.atMs = atMs;
    deadline.order = this.#order++;
    if (deadline.slot < 0) {
      deadline.slot = this.#heap.length;
      this.#heap.push(deadline);
    }
    this.#settle(deadline);
  }

  /** Removes a deadline from the heap. Does nothing if it is not in the heap. */
  cancel(deadline: T): void {
    const slot = deadline.slot;
    if (slot < 0) return;
    deadline.slot = -1;
    const last = this.#heap.pop() as T;
    if (last === deadline) return;
    last.slot = slot;
    this.#heap[slot] = last;
    this.#settle(last);
  }

  clear(): void {
    for (const deadline of this.#heap) deadline.slot = -1;
    this.#heap.length = 0;
  }

  /** Sifts the deadline up or down to restore the heap order. */
  #settle(deadline: T): void {
    const heap = this.#heap;
    let slot = deadline.slot;
    while (slot > 0) {
      const up = (slot - 1) >> 1;
      const parent = heap[up] as T;
      if (!before(deadline, parent)) break;
      parent.slot = slot;
      heap[slot] = parent;
      slot = up;
    }
    const length = heap.length;
    for (;;) {
      let down = 2 * slot + 1;
      if (down >= length) break;
      if (down + 1 < length && before(heap[down + 1] as T, heap[down] as T)) down++;
      const child = heap[down] as T;
      if (!before(child, deadline)) break;
      child.slot = slot;
      heap[slot] = child;
      slot = down;
    }
    deadline.slot = slot;
    heap[slot] = deadline;
  }
}

function before(a: HeapEntry, b: HeapEntry): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}
