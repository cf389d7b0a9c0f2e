import { DeadlineHeap, type HeapEntry } from "@pipit/core/internal";

/** A priority queue of events, ordered by time and then by insertion. `push`, `shift` and cancelling cost O(log n). */
export class EventQueue<T> {
  readonly #heap = new DeadlineHeap<HeapEntry & { readonly value: T }>();

  /** Number of pending events, excluding cancelled events. */
  get size(): number {
    return this.#heap.size;
  }

  /** The time of the earliest event, or undefined if the queue is empty. */
  get nextAtMs(): number | undefined {
    return this.#heap.first?.atMs;
  }

  /** Adds an event. Returns a function that cancels it; calling that late or twice does nothing. */
  push(atMs: number, value: T): () => void {
    if (Number.isNaN(atMs)) throw new RangeError("Event time: expected a number of milliseconds, got NaN");
    const entry = { atMs, order: 0, slot: -1, value };
    this.#heap.set(entry, atMs);
    return () => this.#heap.cancel(entry);
  }

  /** Removes and returns the earliest event, or returns undefined if the queue is empty. */
  shift(): { readonly atMs: number; readonly value: T } | undefined {
    const { first } = this.#heap;
    if (first === undefined) return undefined;
    this.#heap.cancel(first);
    return { atMs: first.atMs, value: first.value };
  }
}
