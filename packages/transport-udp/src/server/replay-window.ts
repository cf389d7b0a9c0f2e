/**
 * Sliding anti-replay window over one sender's packet counters (RFC 6479). Tracks the highest counter and the 63 before
 * it, and rejects older counters. Stored in three numbers, since a node has one window per peer.
 */
export class ReplayWindow {
  #highest = -1;
  #recent = 0; // bit i is set if counter highest − i was seen, for i in 0..31
  #older = 0; // bit i − 32: the same for i in 32..63

  /** Records the counter and returns whether it is new. */
  accept(counter: number): boolean {
    const ahead = counter - this.#highest;
    if (ahead > 0) {
      this.#shift(ahead);
      this.#highest = counter;
      this.#recent |= 1;
      return true;
    }
    const age = -ahead;
    if (age > 63) return false;
    const bit = 1 << (age & 31);
    if (age < 32) {
      if ((this.#recent & bit) !== 0) return false;
      this.#recent |= bit;
    } else {
      if ((this.#older & bit) !== 0) return false;
      this.#older |= bit;
    }
    return true;
  }

  #shift(by: number): void {
    if (by >= 64) {
      this.#recent = 0;
      this.#older = 0;
    } else if (by >= 32) {
      this.#older = by === 32 ? this.#recent : this.#recent << (by - 32);
      this.#recent = 0;
    } else {
      this.#older = (this.#older << by) | (this.#recent >>> (32 - by));
      this.#recent <<= by;
    }
  }
}
