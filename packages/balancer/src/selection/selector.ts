import type { Endpoint } from "../contract.ts";
import type { Rng } from "../numbers/rng.ts";
import { avalanche } from "../numbers/hash.ts";
import type { PoolCore } from "../pool/pool.ts";
import { type SlowStartSettings, slowStartFactor } from "./slow-start.ts";
import type { Backend } from "../pool/backend.ts";

/** Slow start skips at most this many backends in one pick, so that a pick stays fast when all are new. */
const maxSlowStartSkips = 4;

const twoTo32 = 0x1_0000_0000;

/** The filters and inputs of the current pick. Each balancer reuses one instance, to avoid allocation. */
export class PickCriteria<E extends Endpoint> {
  readonly pool: PoolCore<E>;
  readonly rng: Rng;
  /** Whether `admits` would be true for every backend, so that selectors need not call it. */
  admitsAll = true;
  exclude: ((endpoint: E) => boolean) | undefined = undefined;
  /** The worst priority level that may be picked. */
  level = 0;
  /** The hash of the call's key as two int32 values, or random values without a key. For sticky policies only. */
  keyHigh = 0;
  keyLow = 0;
  isSticky = false;
  /** Set while any endpoint may be in its slow start. */
  slowStart: SlowStartSettings | undefined = undefined;
  slowStartSkips = 0;

  constructor(pool: PoolCore<E>) {
    this.pool = pool;
    this.rng = pool.rng;
  }

  /** Whether this backend may be picked. */
  admits(backend: Backend<E>): boolean {
    if (backend.level > this.level) return false;
    if (this.exclude?.(backend.endpoint)) return false;
    return this.slowStart === undefined || this.#passesSlowStart(backend, this.slowStart);
  }

  #passesSlowStart(backend: Backend<E>, settings: SlowStartSettings): boolean {
    const ageMs = this.pool.nowMs - backend.startedAtMs;
    if (ageMs >= settings.windowMs || this.slowStartSkips >= maxSlowStartSkips) return true;
    // Sticky policies decide by the key's hash, so that each key moves to the new endpoint once and stays there.
    const draw = this.isSticky ? avalanche(this.keyHigh + this.keyLow) >>> 0 : this.rng.int32() >>> 0;
    if (draw < slowStartFactor(ageMs, settings) * twoTo32) return true;
    this.slowStartSkips += 1;
    return false;
  }
}

/** The part of a policy that chooses from a list of backends. */
export interface Selector<E extends Endpoint> {
  /** Replaces the backends. The list is not empty. */
  rebuild(backends: readonly Backend<E>[]): void;
  /** For sticky policies: called when levels changed but the list did not, and after each `rebuild`. */
  onLevelsChanged?(): void;
  /** Returns a backend that `criteria` admits, or `undefined` if there is none. Must not allocate. */
  select(criteria: PickCriteria<E>): Backend<E> | undefined;
}

/** The definition of a load balancing policy. */
export interface Policy<E extends Endpoint> {
  /**
   * Whether the policy sends equal keys to the same endpoint. A sticky policy keeps one table of all backends and skips
   * ineligible entries, so that an ejected or suspect endpoint moves only its own keys. Other policies get one list per
   * level.
   */
  readonly isSticky?: boolean;
  /** Whether the selector reads `pool.nowMs`. */
  readonly needsTime?: boolean;
  readonly createSelector: () => Selector<E>;
}

/** Returns the first backend that `criteria` admits, scanning from `start` and wrapping around. */
export function firstAdmitted<E extends Endpoint>(
  backends: readonly Backend<E>[],
  start: number,
  criteria: PickCriteria<E>,
): Backend<E> | undefined {
  for (let step = 0, at = start; step < backends.length; step += 1, at += 1) {
    if (at >= backends.length) at = 0;
    const backend = backends[at];
    if (backend !== undefined && criteria.admits(backend)) return backend;
  }
  return undefined;
}
