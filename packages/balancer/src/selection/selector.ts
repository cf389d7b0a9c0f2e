import type { Endpoint } from "../contract.ts";
import type { Dice } from "../numbers/rng.ts";
import { avalanche } from "../numbers/hash.ts";
import type { PoolCore } from "../pool/pool.ts";
import { type SlowStartSettings, slowStartFactor } from "./slow-start.ts";
import type { Backend } from "../pool/backend.ts";

/** Slow start skips at most this many backends in one pick, so that a pick stays fast when all are new. */
const maxSlowStartSkips = 4;

const twoTo32 = 0x1_0000_0000;

/** Which backends the current pick may take, with what selectors need to choose. One object per balancer, with new values for each pick. */
export class PickCriteria<E extends Endpoint> {
  readonly pool: PoolCore<E>;
  readonly dice: Dice;
  /** Whether `admits` would be true for every backend, so that selectors need not call it. */
  admitsAll = true;
  exclude: ((endpoint: E) => boolean) | undefined = undefined;
  /** Backends with a higher level (a worse one) are not admitted. */
  level = 0;
  /** The hash of the call's key as two signed 32-bit integers, or random ones if it has none. Set for sticky policies only. */
  keyHigh = 0;
  keyLow = 0;
  isSticky = false;
  /** Set while any endpoint may be in its slow start. */
  slowStart: SlowStartSettings | undefined = undefined;
  slowStartSkips = 0;

  constructor(pool: PoolCore<E>) {
    this.pool = pool;
    this.dice = pool.dice;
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
    // With sticky policies the key decides and not chance, so that each key moves to the new endpoint once and stays there.
    const draw = this.isSticky ? avalanche(this.keyHigh + this.keyLow) >>> 0 : this.dice.int32() >>> 0;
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

/** What differs between policies. */
export interface Policy<E extends Endpoint> {
  /**
   * Whether the policy sends equal keys to the same endpoint. A sticky policy has one table of all backends, whatever their level, and
   * skips those that it may not pick: so an endpoint that is ejected or suspect moves no keys but its own. Other policies get one list per
   * level.
   */
  readonly isSticky: boolean;
  /** Whether the selector reads `pool.nowMs`. */
  readonly needsTime: boolean;
  createSelector(): Selector<E>;
}

/** The first admitted backend from index `start` on, continuing at the beginning of the list. */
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
