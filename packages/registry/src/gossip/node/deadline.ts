/** A timer of the core: a callback that runs at the time set in the {@link DeadlineHeap}. */
export class Deadline {
  atMs = 0;
  /** Tie-breaker for deadlines with the same time. */
  order = 0;
  /** Index in the heap; −1 when not set. */
  slot = -1;
  readonly run: (nowMs: number) => void;
  /**
   * Whether this is a timeout for a peer's response. Such deadlines are postponed after a local stall, because the
   * response may be waiting unread.
   */
  readonly isResponseTimeout: boolean;

  constructor(run: (nowMs: number) => void, isResponseTimeout: boolean) {
    this.run = run;
    this.isResponseTimeout = isResponseTimeout;
  }

  get isSet(): boolean {
    return this.slot >= 0;
  }
}

/**
 * An indexed binary heap of all deadlines of the core, so rescheduling and cancelling cost O(log n). Deadlines with the
 * same time run in the order in which they were set.
 */
export class DeadlineHeap {
  readonly #heap: Deadline[] = [];
  #order = 0;

  /** The earliest deadline. */
  get first(): Deadline | undefined {
    return this.#heap[0];
  }

  get size(): number {
    return this.#heap.length;
  }

  /** Sets a deadline, or moves it if it is set. */
  set(deadline: Deadline, atMs: number): void {
    deadline.atMs = atMs;
    deadline.order = this.#order++;
    if (deadline.slot < 0) {
      deadline.slot = this.#heap.length;
      this.#heap.push(deadline);
    }
    this.#settle(deadline);
  }

  /** Does nothing if the deadline is not set. */
  cancel(deadline: Deadline): void {
    const slot = deadline.slot;
    if (slot < 0) return;
    deadline.slot = -1;
    const last = this.#heap.pop() as Deadline;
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
  #settle(deadline: Deadline): void {
    const heap = this.#heap;
    let slot = deadline.slot;
    while (slot > 0) {
      const up = (slot - 1) >> 1;
      const parent = heap[up] as Deadline;
      if (!before(deadline, parent)) break;
      parent.slot = slot;
      heap[slot] = parent;
      slot = up;
    }
    const length = heap.length;
    for (;;) {
      let down = 2 * slot + 1;
      if (down >= length) break;
      if (down + 1 < length && before(heap[down + 1] as Deadline, heap[down] as Deadline)) down++;
      const child = heap[down] as Deadline;
      if (!before(child, deadline)) break;
      child.slot = slot;
      heap[slot] = child;
      slot = down;
    }
    deadline.slot = slot;
    heap[slot] = deadline;
  }
}

function before(a: Deadline, b: Deadline): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}
