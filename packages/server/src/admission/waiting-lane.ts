import type { CallSource } from "@pipit/core";

/** An entry of a {@link WaitingLane}. */
export interface FromSource {
  readonly source: CallSource;
}

/** Queued calls of one criticality: round-robin across connections, FIFO within each. */
export class WaitingLane<W extends FromSource> {
  /** The queued calls of each connection, in round-robin order. No set is empty. */
  readonly #bySource = new Map<CallSource, Set<W>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  countOf(source: CallSource): number {
    return this.#bySource.get(source)?.size ?? 0;
  }

  /** Upper bound of the calls ahead of a new call from this source: its own, and as many from each other source. */
  aheadOf(source: CallSource): number {
    return Math.min(this.#size, this.countOf(source) * this.#bySource.size);
  }

  add(call: W): void {
    const calls = this.#bySource.get(call.source);
    if (calls === undefined) this.#bySource.set(call.source, new Set([call]));
    else calls.add(call);
    this.#size++;
  }

  /** Removes a call. Returns whether it was in the lane. */
  delete(call: W): boolean {
    const calls = this.#bySource.get(call.source);
    if (calls === undefined || !calls.delete(call)) return false;
    if (calls.size === 0) this.#bySource.delete(call.source);
    this.#size--;
    return true;
  }

  /** Removes and returns the next call whose source passes `may`. That source then goes to the end of the order. */
  take(may: (source: CallSource) => boolean): W | undefined {
    for (const [source, calls] of this.#bySource) {
      if (!may(source)) continue;
      const [first] = calls;
      if (first === undefined) continue;
      this.delete(first);
      if (calls.size > 0) {
        this.#bySource.delete(source);
        this.#bySource.set(source, calls);
      }
      return first;
    }
    return undefined;
  }

  /** The newest call of the source with the most calls, if that source has at least `minCount`. */
  newestOfLargest(minCount: number): W | undefined {
    // Each source has at least one call, which bounds the largest count and often avoids the scan.
    if (this.#size - this.#bySource.size + 1 < minCount) return undefined;
    let most: Set<W> | undefined;
    for (const calls of this.#bySource.values()) if (calls.size > (most?.size ?? minCount - 1)) most = calls;
    return most === undefined ? undefined : Array.from(most).at(-1);
  }
}
