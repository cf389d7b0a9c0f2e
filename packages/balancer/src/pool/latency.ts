import type { BaseEndpoint } from "../contract.ts";
import { decay, decayAt } from "../numbers/decay.ts";
import type { PoolCore } from "./pool.ts";
import { type Backend, firstProbeInterval } from "./backend.ts";
import { assertAtLeast } from "./options.ts";

/**
 * Latency estimation by Finagle's peak EWMA: a sample above the estimate replaces it, and a lower sample pulls it down
 * further the older the estimate is. Without samples the estimate decays, so that a slow endpoint is retried.
 *
 * A process pause or a warm-up (lazy compilation, cold caches) can make a single response 100 times slower, which in
 * Finagle would starve a healthy endpoint for many seconds. Therefore:
 * - a sample is the minimum of the last two latencies, and endpoints with a single response count as equal;
 * - the estimate drops immediately to a much lower sample;
 * - a slow endpoint is probed after losing 8 picks, and the interval grows eightfold while it stays slow.
 *
 * Failures set a separate penalty, which decays faster, and the cost is the larger of estimate and penalty. An endpoint
 * that fails fast therefore attracts no traffic, and an endpoint that recovers regains its earlier estimate.
 */

/** Options for latency estimation and failure penalties. */
export interface LatencyOptions {
  /**
   * Time constant of the latency estimate, in milliseconds: without samples it decays to 37 % in this time. Default
   * 10,000, as in Finagle. With a smaller value, a slow endpoint is retried sooner.
   */
  readonly decayMs?: number | undefined;
  /**
   * Maximum latency penalty for consecutive failures, in milliseconds. Default 5,000, as in Linkerd. 0 disables the
   * penalty: a failure is then a normal latency sample, and an endpoint that fails fast attracts traffic.
   */
  readonly penaltyMs?: number | undefined;
}

/** Largest ratio between two endpoints' latencies at which the balancer still treats them as equally fast. */
const similarFactor = 2;
const similarMs = 1;

/**
 * Penalty of a first failure, as a multiple of the typical latency. Each consecutive failure doubles it. A single
 * failure diverts traffic from the endpoint for a second or two.
 */
const firstPenaltyFactor = 8;

/** How many times faster failure penalties decay than latency estimates, so an endpoint is retried within `decayMs`. */
const penaltyDecayFactor = 5;

/** Typical latency assumed before the first response: Linkerd's initial value. */
const unknownMs = 30;

/** Weight of one latency sample in the moving average over all backends. */
const sampleWeight = 1 / 16;

/** A backend's shortest latency is that of its last one to two windows of this many responses. */
const windowResponses = 128;

/** Cap on the latency inferred from cancelled attempts, which doubles with each consecutive cancellation. */
const maxDoubledMs = 5_000;

/** Upper limit on the reported duration of an attempt: one hour. Longer durations are clamped. */
const maxElapsedMs = 3_600_000;

/** Keeps the latency estimates and penalties of one pool's backends. */
export class LatencyEstimator {
  readonly #decayMs: number;
  /** Decay rate of latency estimates per millisecond: 1 ÷ `decayMs`. */
  readonly #decayRate: number;
  readonly penaltyMs: number;
  /** Moving average of the latency of all backends. */
  typicalMs: number = unknownMs;

  constructor({ decayMs = 10_000, penaltyMs = 5_000 }: LatencyOptions = {}) {
    assertAtLeast("decayMs", decayMs, 1);
    assertAtLeast("penaltyMs", penaltyMs, 0);
    this.#decayMs = decayMs;
    this.#decayRate = 1 / decayMs;
    this.penaltyMs = penaltyMs;
  }

  /** Records the latency of an attempt that got a response. */
  recordResponse<E extends BaseEndpoint>(backend: Backend<E>, elapsedMs: number, nowMs: number): void {
    const responseMs = clamp(elapsedMs);
    const sampleMs = Math.min(responseMs, backend.lastResponseMs);
    backend.lastResponseMs = responseMs;
    recordShortest(backend, responseMs);
    this.typicalMs += (sampleMs - this.typicalMs) * sampleWeight;
    backend.failureStreak = 0;
    backend.boundStreak = 0;
    if (sampleMs < this.typicalMs || areSimilar(sampleMs, this.typicalMs)) backend.probeInterval = firstProbeInterval;
    backend.hasSingleSample = !backend.hasLatency;
    const kept = backend.hasLatency ? decay((nowMs - backend.latencyAtMs) * this.#decayRate) : 0;
    const estimateMs = backend.latencyMs * kept;
    const isFar = !areSimilar(sampleMs, estimateMs);
    setEstimate(backend, sampleMs > estimateMs || isFar ? sampleMs : estimateMs + sampleMs * (1 - kept), nowMs);
  }

  /**
   * Records the duration of an attempt that got no response as a lower bound on latency. Consecutive bounds are
   * doubled; otherwise an endpoint that always loses to a hedged attempt would appear no slower than the hedging delay.
   */
  recordLowerBound<E extends BaseEndpoint>(backend: Backend<E>, elapsedMs: number, nowMs: number): void {
    const isLong = clamp(elapsedMs) >= this.typicalMs;
    // An attempt that was cancelled early says nothing about an endpoint without samples.
    if (!backend.hasLatency && !isLong) return;
    const doublings = isLong ? Math.min(backend.boundStreak, 30) : 0;
    const boundMs = Math.max(clamp(elapsedMs), Math.min(clamp(elapsedMs) * 2 ** doublings, maxDoubledMs));
    if (boundMs <= this.estimateMs(backend, nowMs)) return;
    setEstimate(backend, boundMs, nowMs);
    backend.hasSingleSample = false;
    backend.boundStreak += 1;
  }

  /** Records a failed attempt by raising the backend's latency penalty, so that the backend gets fewer calls. */
  recordFailure<E extends BaseEndpoint>(backend: Backend<E>, elapsedMs: number, nowMs: number): void {
    const streak = backend.failureStreak + 1;
    if (streak === 1) backend.failingSinceMs = nowMs;
    backend.penaltyAtMs = nowMs;
    if (this.penaltyMs === 0) {
      this.recordResponse(backend, elapsedMs, nowMs);
      backend.failureStreak = streak;
      return;
    }
    const baseMs = Math.max(this.typicalMs, backend.latencyMs, clamp(elapsedMs));
    backend.failureStreak = streak;
    backend.penaltyMs = Math.min(this.penaltyMs, baseMs * firstPenaltyFactor * 2 ** Math.min(streak - 1, 30));
    backend.isPenalized = true;
    backend.isPenaltyHeld = false;
    if (backend.hasLatency) this.recordLowerBound(backend, elapsedMs, nowMs);
  }

  /**
   * Records an error response that counts against the backend, but for which no circuit breaker ejects it. Each call
   * that a decaying penalty lets through would fail, so the second in a row sets the full penalty for `decayMs`.
   */
  recordError<E extends BaseEndpoint>(backend: Backend<E>, elapsedMs: number, nowMs: number): void {
    this.recordFailure(backend, elapsedMs, nowMs);
    if (backend.failureStreak === 1) return;
    backend.penaltyMs = this.penaltyMs;
    backend.isPenaltyHeld = true;
  }

  /** Drops the backend's estimate and penalty, so that it is measured again like a new backend. */
  forget<E extends BaseEndpoint>(backend: Backend<E>): void {
    backend.hasLatency = false;
    backend.latencyMs = 0;
    backend.isPenalized = false;
    backend.failureStreak = 0;
    backend.failureRate = 0;
    backend.boundStreak = 0;
  }

  /** Writes a measured backend's current latency estimate to the scratch array slot `pool.costs[index]`. */
  estimate<E extends BaseEndpoint>(backend: Backend<E>, pool: PoolCore<E>, index: number): void {
    const { costs } = pool;
    costs[index] = (pool.nowMs - backend.latencyAtMs) * this.#decayRate;
    decayAt(costs, index);
    costs[index] *= backend.latencyMs;
  }

  /** The estimated latency, without penalties; 0 before the first sample. */
  estimateMs<E extends BaseEndpoint>(backend: Backend<E>, nowMs: number): number {
    return backend.hasLatency ? backend.latencyMs * decay((nowMs - backend.latencyAtMs) * this.#decayRate) : 0;
  }

  /** Returns the backend's failure penalty after decay. */
  penaltyLeftMs<E extends BaseEndpoint>(backend: Backend<E>, nowMs: number): number {
    const ageMs = nowMs - backend.penaltyAtMs;
    // Cut off at `decayMs`: the remainder would still be many times the latency of a fast endpoint.
    if (!backend.isPenalized || ageMs >= this.#decayMs) return 0;
    if (backend.isPenaltyHeld && backend.failureStreak > 0) return backend.penaltyMs;
    return backend.penaltyMs * decay((ageMs * penaltyDecayFactor) / this.#decayMs);
  }
}

/** Whether the difference between two latencies is within noise. */
export function areSimilar(oneMs: number, otherMs: number): boolean {
  return oneMs <= (otherMs + similarMs) * similarFactor && otherMs <= (oneMs + similarMs) * similarFactor;
}

function recordShortest<E extends BaseEndpoint>(backend: Backend<E>, responseMs: number): void {
  backend.shortestMs = Math.min(backend.shortestMs, responseMs);
  backend.windowShortestMs = Math.min(backend.windowShortestMs, responseMs);
  backend.responseCount += 1;
  if (backend.responseCount % windowResponses !== 0) return;
  backend.shortestMs = backend.windowShortestMs;
  backend.windowShortestMs = Number.POSITIVE_INFINITY;
}

function setEstimate<E extends BaseEndpoint>(backend: Backend<E>, latencyMs: number, nowMs: number): void {
  backend.hasLatency = true;
  backend.latencyMs = latencyMs;
  backend.latencyAtMs = nowMs;
}

function clamp(elapsedMs: number): number {
  return elapsedMs > 0 ? Math.min(elapsedMs, maxElapsedMs) : 0;
}
