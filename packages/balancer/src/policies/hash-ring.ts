import type { BaseEndpoint } from "../contract.ts";
import { Hasher } from "../numbers/hash.ts";
import { type Backend, sortedByKey } from "../pool/backend.ts";
import { assertAbove } from "../pool/options.ts";
import { hasEligible, type PickCriteria, type Selector } from "../selection/selector.ts";

const defaultPointsPerWeight = 160;

/** Maximum number of points on a hash ring. Building a ring of this size blocks the event loop for about 20 ms. */
const maxPoints = 65_536;

/** Smallest mean endpoint weight on a hash ring. Smaller weights are scaled up, so that keys still spread evenly. */
const minMeanWeight = 1 / 4;
const maxMeanWeight = 4;

/** Multiplier that packs a hash ring point into one sortable number: 32-bit position × this + 20-bit backend index. */
const ownerRange = 0x10_0000;

/** Number of high bits of a hash ring position that select its lookup bucket, which narrows the binary search. */
const bucketBits = 16;

/** Validates `pointsPerWeight` and applies its default. @throws RangeError if it is out of range. */
export function pointsPerWeightOf(given: number = defaultPointsPerWeight): number {
  assertAbove("pointsPerWeight", given, 0);
  return given;
}

/** A consistent hash ring. A key maps to the backend that owns the first point at or after the key's hash. */
export class HashRing<E extends BaseEndpoint> implements Selector<E> {
  readonly #pointsPerWeight: number;
  readonly #hasher = new Hasher();
  #backends: readonly Backend<E>[] = [];
  /** Sorted hash positions of the ring's points. `#owners` holds each point's backend, as an index of `#backends`. */
  #positions = new Uint32Array(0);
  #owners = new Uint32Array(0);
  /** Lookup table that narrows the binary search: for each range of hash positions, the index of its first point. */
  #index = new Uint32Array((1 << bucketBits) + 1);

  /** Creates an empty hash ring. `pointsPerWeight` must have been validated by {@link pointsPerWeightOf}. */
  constructor(pointsPerWeight: number) {
    this.#pointsPerWeight = pointsPerWeight;
  }

  /** Number of points (virtual nodes) on the hash ring. */
  get length(): number {
    return this.#positions.length;
  }

  /** Returns the backend that owns the hash ring point at index `at`. */
  backendAt(at: number): Backend<E> | undefined {
    return this.#backends[this.#owners[at] ?? 0];
  }

  /** Builds the ring. The order of the backends does not matter. */
  rebuild(backends: readonly Backend<E>[]): void {
    this.#backends = sortedByKey(backends);
    const counts = pointCounts(
      this.#backends.map((backend) => backend.weight),
      this.#pointsPerWeight,
    );
    // Position and owner of each point as one number, so that sorting orders them by position, then by owner.
    const points = new Float64Array(counts.reduce((sum, count) => sum + count, 0));
    let length = 0;
    for (const [owner, count] of counts.entries()) {
      const key = this.#backends[owner]?.key ?? "";
      this.#hasher.load(key);
      for (let point = 0; point < count; point += 1) {
        this.#hasher.digest(point);
        points[length++] = (this.#hasher.high >>> 0) * ownerRange + owner;
      }
    }
    points.sort();
    this.#positions = new Uint32Array(length);
    this.#owners = new Uint32Array(length);
    for (let at = 0; at < length; at += 1) {
      const point = points[at] as number;
      const position = Math.floor(point / ownerRange);
      this.#positions[at] = position;
      this.#owners[at] = point - position * ownerRange;
    }
    this.#buildIndex();
  }

  select(criteria: PickCriteria<E>): Backend<E> | undefined {
    let at = this.firstFrom(criteria.keyHigh);
    for (let step = 0; step < this.length; step += 1) {
      const backend = this.backendAt(at);
      if (backend !== undefined && criteria.admits(backend)) return backend;
      if (step === this.#backends.length && !hasEligible(this.#backends, criteria)) return undefined;
      at = at + 1 === this.length ? 0 : at + 1;
    }
    return undefined;
  }

  /** Returns the index of the first ring point at or after a hash position, which is given as a signed integer. */
  firstFrom(signed: number): number {
    const position = signed >>> 0;
    const positions = this.#positions;
    const bucket = position >>> (32 - bucketBits);
    let low = this.#index[bucket] ?? 0;
    let high = this.#index[bucket + 1] ?? 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((positions[middle] ?? 0) < position) low = middle + 1;
      else high = middle;
    }
    return low === positions.length ? 0 : low;
  }

  #buildIndex(): void {
    let at = 0;
    for (let bucket = 0; bucket <= 1 << bucketBits; bucket += 1) {
      while (at < this.#positions.length && (this.#positions[at] ?? 0) >>> (32 - bucketBits) < bucket) at += 1;
      this.#index[bucket] = at;
    }
  }
}

/**
 * Returns the number of ring points for each weight: at least one, and otherwise at most {@link maxPoints} in total.
 *
 * Weights are ratios: large values must not produce a large ring, nor small values an uneven ring. They are scaled only
 * when necessary, because with normalised weights, changing one would move keys between the other endpoints.
 */
export function pointCounts(weights: readonly number[], pointsPerWeight: number): number[] {
  // Dividing before adding keeps the sum finite. The initial value keeps the mean above 0 if the terms underflow.
  const mean = weights.reduce((sum, weight) => sum + weight / weights.length, 1e-300);
  const maxMean = Math.min(maxMeanWeight, maxPoints / pointsPerWeight / weights.length);
  const scale = Math.min(maxMean, Math.max(minMeanWeight, mean)) / mean;
  return weights.map((weight) => Math.max(1, Math.round(weight * scale * pointsPerWeight)));
}
