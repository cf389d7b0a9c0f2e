import type { CallSource } from "@pipit/core";

/** Anything that names the connection it came from, such as a queued call. The queue serves connections in turn. */
export interface FromSource {
  readonly source: CallSource;
}

/** Queued calls of one criticality: round-robin across connections, FIFO within each. */
export class WaitingLane<W extends FromSource> {
  /** The queued calls of each connection, in round-robin order. A connection without queued calls is removed. */
  readonly #bySource = new Map<CallSource, Set<W>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  countOf(source: CallSource): number {
    return this.#bySource.get(source)?.size ?? 0;
  }

  /** Estimates how many queued calls would run before a new call of this connection, given round-robin order. */
  aheadOf(source: CallSource): number {
    return Math.min(this.#size, this.countOf(source) * this.#bySource.size);
  }

  add(call: W): void {
    const calls = this.#bySource.get(call.source);
    if (calls === undefined) this.#bySource.set(call.source, new Set([call]));
    else calls.add(call);
    this.#size++;
  }

  /** Removes a call from the queue. Returns whether it was queued. */
  delete(call: W): boolean {
    const calls = this.#bySource.get(call.source);
    if (calls === undefined || !calls.delete(call)) return false;
    if (calls.size === 0) this.#bySource.delete(call.source);
    this.#size--;
    return true;
  }

  /**
   * Dequeues the next call, round-robin across connections. Skips connections for which `may` returns false.
   *
   * @param endsTurn false lets the call's connection stay first in the round-robin order
   */
  take(may: (source: CallSource) => boolean, endsTurn = true): W | undefined {
    for (const [source, calls] of this.#bySource) {
      if (!may(source)) continue;
      const [first] = calls;
      if (first === undefined) continue;
      this.delete(first);
      if (endsTurn && calls.size > 0) {
        this.#bySource.delete(source);
        this.#bySource.set(source, calls);
      }
      return first;
    }
    return undefined;
  }

  /** Picks a call to evict: the newest of the connection with the most queued calls, if it has at least `minCount`. */
  newestOfLargest(minCount: number): W | undefined {
    // Each source has at least one call, which bounds the largest count and often avoids the scan.
    if (this.#size - this.#bySource.size + 1 < minCount) return undefined;
    let most: Set<W> | undefined;
    for (const calls of this.#bySource.values()) if (calls.size > (most?.size ?? minCount - 1)) most = calls;
    return most === undefined ? undefined : Array.from(most).at(-1);
  }
}
