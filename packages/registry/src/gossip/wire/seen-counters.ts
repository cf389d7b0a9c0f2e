/** A packet is dropped if more than this many later packets of its sender have arrived before it. */
const maxKept = 64;

/**
 * Rejects a sender's repeated packet counters, by keeping the highest ones that have arrived.
 *
 * A window of consecutive counters would not do. A sender has one counter for all receivers, over UDP and TCP, so a
 * single datagram can be thousands ahead of the stream messages that it overtakes.
 *
 * Such a window does apply until {@link SeenCounters.anchor}: this node may have accepted the earlier packets, and then
 * forgotten their sender.
 */
export class SeenCounters {
  /** In ascending order. */
  readonly #kept: number[] = [];
  /** Counters up to this value are rejected. */
  #floor: number;
  #isAnchored = false;

  /** @param floor the {@link highest} counter of this sender before it was forgotten, if that is known */
  constructor(floor = -1) {
    this.#floor = floor;
  }

  get highest(): number {
    return this.#kept.at(-1) ?? this.#floor;
  }

  /** Records the counter and returns whether it is new. */
  accept(counter: number): boolean {
    const kept = this.#kept;
    const before = kept.findLastIndex((seen) => seen <= counter);
    if (counter <= this.#floor || kept[before] === counter) return false;
    kept.splice(before + 1, 0, counter);
    if (kept.length > maxKept) this.#floor = Math.max(this.#floor, kept.shift() as number);
    if (!this.#isAnchored) this.#floor = Math.max(this.#floor, counter - maxKept);
    return true;
  }

  /** Notes that a trusted packet has set the lower bound, so that later packets may overtake each other. */
  anchor(): void {
    this.#isAnchored = true;
  }
}
