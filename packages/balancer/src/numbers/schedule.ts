/**
 * A smooth weighted round-robin schedule: after any t turns, entry i is less than one turn from its share t·wᵢ/Σw, and
 * after Σw turns it has had exactly wᵢ.
 *
 * No entry may be ahead of or behind its share by more than D = 1 − 1/(2n − 2). This gives its next turn an earliest
 * and a latest time, and eligible entries are scheduled earliest deadline first. R. Tijdeman, "The chairman assignment
 * problem" (1980), proves that this always succeeds and that no smaller D works for all weights. The usual method, "add
 * the weight, take the largest", has no such proof and costs O(n) per turn.
 */

/** Longest round-robin cycle that is cached, in picks (256 KiB). Later cycles then cost one array read per pick. */
const maxCachedCycle = 65_536;

/** Resolution for converting fractional weights to integers: the largest weight becomes this number. */
const fractionSteps = 1_000;

/** An endless weighted round-robin sequence of indices into `weights`, which must be integers ≥ 1. */
export class Schedule {
  readonly #weights: readonly number[];
  readonly #total: number;
  /** Cache of the indices that one full round-robin cycle yields, in order. Empty if the cycle is too long to cache. */
  readonly #cycle: Uint32Array;
  /** Number of picks made so far in the current weighted round-robin cycle, after which the sequence repeats. */
  #turn = 0;
  /** How many picks of the repeating weighted round-robin sequence have been computed and cached so far. */
  #cachedTurns = 0;
  /** Endpoints (as indices) that weighted round robin may not pick yet, as they would exceed their traffic share. */
  readonly #waiting: Heap;
  /** Endpoints (as indices) that weighted round robin may pick now, with the most urgent at the top of the heap. */
  readonly #ready: Heap;
  readonly #turnsTaken: Uint32Array;
  readonly #earliest: Float64Array;
  readonly #latest: Float64Array;

  constructor(weights: readonly number[]) {
    const count = weights.length;
    this.#weights = weights;
    this.#total = weights.reduce((sum, weight) => sum + weight, 0);
    this.#cycle = new Uint32Array(this.#total <= maxCachedCycle ? this.#total : 0);
    this.#turnsTaken = new Uint32Array(count);
    this.#earliest = new Float64Array(count);
    this.#latest = new Float64Array(count);
    this.#waiting = new Heap(this.#earliest, this.#earliest);
    this.#ready = new Heap(this.#latest, this.#earliest);
    this.#beginRound();
  }

  /** Number of picks in one full round-robin cycle, which is the sum of the weights. */
  get length(): number {
    return this.#total;
  }

  /** Returns the index of the next endpoint in the weighted round-robin sequence. */
  next(): number {
    if (this.#cachedTurns === this.#total) {
      if (this.#turn === this.#total) this.#turn = 0;
      return this.#cycle[this.#turn++] ?? 0;
    }
    return this.#compute();
  }

  #compute(): number {
    this.#turn += 1;
    const entry = this.#decide(this.#turn);
    if (this.#cycle.length > 0) this.#cycle[this.#cachedTurns++] = entry;
    if (this.#turn === this.#total) {
      this.#turn = 0;
      if (this.#cachedTurns < this.#total) this.#beginRound();
    }
    return entry;
  }

  #decide(turn: number): number {
    while (this.#waiting.size > 0 && this.#waiting.lowest <= turn) this.#ready.push(this.#waiting.pop());
    const entry = this.#ready.pop();
    this.#turnsTaken[entry] = (this.#turnsTaken[entry] ?? 0) + 1;
    this.#setNextTurn(entry);
    this.#waiting.push(entry);
    return entry;
  }

  #beginRound(): void {
    this.#waiting.clear();
    this.#ready.clear();
    for (let entry = 0; entry < this.#weights.length; entry += 1) {
      this.#turnsTaken[entry] = 0;
      this.#setNextTurn(entry);
      this.#waiting.push(entry);
    }
  }

  /** Computes the range of positions in the round-robin sequence in which endpoint `entry` must be picked next. */
  #setNextTurn(entry: number): void {
    const scale = Math.max(1, 2 * this.#weights.length - 2);
    const slack = Math.max(0, scale - 1);
    const before = this.#turnsTaken[entry] ?? 0;
    const share = (this.#weights[entry] ?? 1) * scale;
    this.#earliest[entry] = Math.ceil((((before + 1) * scale - slack) * this.#total) / share);
    this.#latest[entry] = Math.floor(((before * scale + slack) * this.#total) / share) + 1;
  }
}

/** Reduces weights to the smallest integers in the same ratio. Fractions are rounded to 1/1000 of the largest. */
export function integerWeights(weights: readonly number[]): number[] {
  const largest = weights.reduce((most, weight) => Math.max(most, weight), 0);
  const integers = weights.every((weight) => Number.isSafeInteger(weight) && weight >= 1)
    ? [...weights]
    : weights.map((weight) => Math.max(1, Math.round((weight / largest) * fractionSteps)));
  const divisor = integers.reduce(greatestCommonDivisor, 0);
  return integers.map((weight) => weight / divisor);
}

function greatestCommonDivisor(a: number, b: number): number {
  while (b !== 0) [a, b] = [b, a % b];
  return a;
}

/** A binary min-heap of array indices, ordered by a primary key, then a tie-breaking key, then the index itself. */
class Heap {
  size = 0;
  readonly #key: Float64Array;
  readonly #tie: Float64Array;
  readonly #entries: Uint32Array;

  constructor(key: Float64Array, tie: Float64Array) {
    this.#key = key;
    this.#tie = tie;
    this.#entries = new Uint32Array(key.length);
  }

  /** The smallest primary key in the heap, which belongs to the entry that `pop` would return. */
  get lowest(): number {
    return this.#key[this.#entries[0] ?? 0] ?? 0;
  }

  clear(): void {
    this.size = 0;
  }

  push(entry: number): void {
    let at = this.size++;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = this.#entries[parent] ?? 0;
      if (!this.#isBefore(entry, above)) break;
      this.#entries[at] = above;
      at = parent;
    }
    this.#entries[at] = entry;
  }

  pop(): number {
    const top = this.#entries[0] ?? 0;
    this.size -= 1;
    const entry = this.#entries[this.size] ?? 0;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= this.size) break;
      const right = child + 1;
      if (right < this.size && this.#isBefore(this.#entries[right] ?? 0, this.#entries[child] ?? 0)) child = right;
      const below = this.#entries[child] ?? 0;
      if (!this.#isBefore(below, entry)) break;
      this.#entries[at] = below;
      at = child;
    }
    this.#entries[at] = entry;
    return top;
  }

  #isBefore(a: number, b: number): boolean {
    const keys = (this.#key[a] ?? 0) - (this.#key[b] ?? 0);
    if (keys !== 0) return keys < 0;
    const ties = (this.#tie[a] ?? 0) - (this.#tie[b] ?? 0);
    return ties !== 0 ? ties < 0 : a < b;
  }
}
