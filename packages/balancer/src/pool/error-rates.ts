import type { BaseEndpoint } from "../contract.ts";
import type { Backend } from "./backend.ts";
import type { PoolCore } from "./pool.ts";

/** Weight of a response in the moving average of a backend's error rate. */
const backendWeight = 1 / 8;
/** Weight of a response in the moving average of the whole pool's error rate. */
const poolWeight = 1 / 64;
/** The range of a backend's error rate at which denied calls begin to be penalized: from 2 to 13 errors in a row. */
const minDeniedRate = 0.2;
const maxDeniedRate = 0.8;
/** By how much a backend's error rate must exceed another's for its application errors to be penalized. */
const minErrorExcess = 0.7;

/**
 * Finds backends that are broken, although they answer only with errors that healthy backends return too: one with an
 * outdated key denies every call, and one with an empty database finds nothing. Denials are rare, so a few of them are
 * evidence. Application errors may be most of a healthy service's answers, so they need far more.
 */
export class ErrorRates {
  /** Moving average of the fraction of all backends' responses that are errors. */
  #poolRate = 0;

  record<E extends BaseEndpoint>(backend: Backend<E>, isError: boolean): void {
    const sample = isError ? 1 : 0;
    backend.errorRate += backendWeight * (sample - backend.errorRate);
    this.#poolRate += poolWeight * (sample - this.#poolRate);
  }

  /** Whether a backend that has just responded with `error` does so far more often than the others. */
  isOutlier<E extends BaseEndpoint>(backend: Backend<E>, error: "denied" | "application", pool: PoolCore<E>): boolean {
    if (error === "denied") return backend.errorRate >= Math.min(maxDeniedRate, minDeniedRate + 2 * this.#poolRate);
    if (backend.errorRate < minErrorExcess) return false;
    // A random sample of one keeps this independent of the pool's size.
    const { backends, rng } = pool;
    const index = rng.below(Math.max(1, backends.length - 1));
    const other = backends[index] === backend ? backends.at(-1) : backends[index];
    return other?.hasLatency === true && backend.errorRate - other.errorRate >= minErrorExcess;
  }
}
