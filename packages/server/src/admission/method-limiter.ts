import type { Method } from "@pipit/core";
import type { ServerCall } from "../call/server-call.ts";
import { CollapseDetector } from "./collapse-detector.ts";

/** The fraction of a method's concurrency limit that calls may fill, by criticality: sheddable, default, critical. */
const shareByCriticality = [0.75, 1, 1.25] as const;
/** A method's adaptive concurrency limit is removed once it has not been exceeded for this many call timeouts. */
const calmTimeouts = 1.5;
/** Rejecting a call with this fraction of the timeout left shows overload. Below 1, since gRPC rounds timeouts. */
const fullTimeShare = 0.9;
/** A handler that runs longer than this multiple of its call's timeout is taken to have ignored the deadline. */
const lateFactor = 1.1;
/** Overload detection ignores handlers faster than this fraction of the timeout, such as cache hits: none queued. */
const instantShare = 0.02;

/**
 * Once the limit is reached, calls are rejected until only this fraction of it is in use. A limit that admitted one call
 * for each that ends would serve a part of every fan-out, and so waste its work on requests that fail anyway.
 */
const reopenShare = 2 / 3;
/**
 * Until an overload proves to last, calls may queue for this fraction of their timeout. The backlog of an outage drains
 * by itself, and a shorter queue would reject calls that can be served.
 */
const backlogShare = 0.9;
/** Not even critical calls queue for more than this fraction of their timeout, since they would expire. */
const maxQueueShare = 0.95;

/** Reports the unary calls of a server to one {@link MethodLimiter} per method. */
export class MethodLimiters {
  readonly #byMethod = new WeakMap<Method, MethodLimiter>();

  /** Load shedding: returns undefined if the call may start, or else the milliseconds after which to retry it. */
  pushbackMs(call: ServerCall): number | undefined {
    const limiter = this.#of(call);
    if (limiter?.isLimiting !== true || call.deadlineMs === Number.POSITIVE_INFINITY) return undefined;
    return limiter.pushbackMs(call.core.clock.now(), call.deadlineMs, call.criticality);
  }

  started(call: ServerCall): void {
    const limiter = this.#of(call);
    if (limiter !== undefined) limiter.running++;
  }

  /** Records in the method's concurrency limiter that a call's handler has ended. */
  ended(call: ServerCall): void {
    const limiter = this.#of(call);
    if (limiter === undefined) return;
    limiter.running--;
    const { arrivedAtMs } = call;
    if (arrivedAtMs !== undefined) recordTimed(limiter, call, arrivedAtMs);
    else if (call.cancelled === undefined) limiter.inTime++;
  }

  cancelled(call: ServerCall): void {
    this.#of(call)?.cancelled(call.core.clock.now(), call.deadlineMs);
  }

  #of({ entry }: ServerCall): MethodLimiter | undefined {
    const { method } = entry;
    let limiter = this.#byMethod.get(method);
    if (limiter === undefined && method.kind === "unary") this.#byMethod.set(method, (limiter = new MethodLimiter()));
    return limiter;
  }
}

function recordTimed(limiter: MethodLimiter, call: ServerCall, arrivedAtMs: number): void {
  const { cancelled, core, deadlineMs, failedWith } = call;
  const nowMs = core.clock.now();
  const wasCancelled = cancelled !== undefined;
  if (!wasCancelled && nowMs <= deadlineMs) limiter.inTime++;
  // A handler that gave up on a lost or silent dependency has not passed through a queue, however long it took.
  const hasGivenUp =
    (failedWith === "unavailable" || failedWith === "deadline_exceeded") && call.hasNestedFailure(failedWith);
  if (!hasGivenUp) limiter.sampled(nowMs, arrivedAtMs, deadlineMs, wasCancelled);
  // A busy event loop delays the deadline timer.
  if (!wasCancelled && nowMs > deadlineMs) limiter.cancelled(nowMs, deadlineMs);
}

/** The state of a {@link MethodLimiter} during an overload. */
interface Limit {
  readonly sinceMs: number;
  readonly timeoutMs: number;
  /** The handler duration, in milliseconds, that the method's adaptive concurrency limit is sized to achieve. */
  readonly targetMs: number;
  /** The method's throughput in calls per ms when overload was detected. `capacity` is its moving average since. */
  readonly firstCapacity: number;
  capacity: number;
  /** When a new call last found the concurrency limit exceeded, or a call timed out while the excess was draining. */
  overloadedAtMs: number;
  /** Whether the handlers that were already running when the concurrency limit was set still exceed that limit. */
  isDraining: boolean;
  /** Whether calls have reached the limit again after the backlog drained, so that the load exceeds the capacity. */
  isLasting: boolean;
  /** By criticality: whether calls have reached the limit, and are rejected until a part of it is free again. */
  readonly isClosed: [boolean, boolean, boolean];
  /** Start of the period over which the method's throughput is measured, in milliseconds on the server's clock. */
  periodStartMs: number;
  periodInTime: number;
  periodRunning: number;
}

function maxQueueMs({ isLasting, targetMs, timeoutMs }: Limit, criticality: 0 | 1 | 2): number {
  const usualMs = isLasting ? targetMs : backlogShare * timeoutMs;
  return Math.min(usualMs * shareByCriticality[criticality], maxQueueShare * timeoutMs);
}

/**
 * An adaptive concurrency limit for one unary method. There is no limit until goodput collapses. Then, by Little's law,
 * as many handlers may run as complete in 90 % of the callers' timeout while the backlog drains. If the overload lasts,
 * that falls to 40 %, or more for slow handlers. The limit is lifted when it rejects no more calls, or if it does not
 * restore goodput. Has no timers.
 */
export class MethodLimiter {
  /** Handlers that are running, including those whose call has timed out. */
  running = 0;
  inTime = 0;
  late = 0;
  readonly #detector = new CollapseDetector(this);
  #shortestMs = Number.POSITIVE_INFINITY;
  #limit: Limit | undefined = undefined;

  /** Whether the method is overloaded and has a concurrency limit, so that new calls must pass {@link pushbackMs}. */
  get isLimiting(): boolean {
    return this.#limit !== undefined;
  }

  /** Load shedding: returns undefined if a new call may run, or else the milliseconds after which to retry it. */
  pushbackMs(nowMs: number, deadlineMs: number, criticality: 0 | 1 | 2): number | undefined {
    const limit = this.#limit;
    if (limit === undefined) return undefined;
    if (nowMs - limit.overloadedAtMs > calmTimeouts * limit.timeoutMs || !this.#adjust(limit, nowMs))
      return this.#lift();
    const maxRunning = limit.capacity * maxQueueMs(limit, criticality);
    // A call with less time left, such as a retry, needs a shorter queue, and a call with more time can wait longer.
    const timeShare = (deadlineMs - nowMs) / limit.timeoutMs;
    // A backlog in which calls with little time left expire is no evidence against calls with much more.
    if (!limit.isLasting && timeShare > 2) return undefined;
    const maxAhead = maxRunning * timeShare;
    const { isClosed } = limit;
    if (this.running > maxAhead) {
      if (this.running > maxRunning || timeShare >= fullTimeShare) {
        limit.overloadedAtMs = nowMs;
        limit.isLasting ||= !limit.isDraining;
        isClosed[criticality] = true;
      }
      return limit.targetMs;
    }
    if (this.running <= Math.ceil(maxRunning * reopenShare)) isClosed[criticality] = false;
    if (isClosed[criticality] && this.running > maxAhead * reopenShare) return limit.targetMs;
    if (limit.isDraining) this.#startPeriod(limit, nowMs);
    limit.isDraining = false;
    return undefined;
  }

  /** Records the duration of a sampled call's handler, to detect overload. `wasCancelled` includes timeouts. */
  sampled(nowMs: number, startMs: number, deadlineMs: number, wasCancelled: boolean): void {
    const durationMs = nowMs - startMs;
    const timeoutMs = deadlineMs - startMs;
    if (timeoutMs === Number.POSITIVE_INFINITY) return;
    if (durationMs > lateFactor * timeoutMs) this.late++;
    else if (wasCancelled) return;
    else this.#shortestMs = Math.min(this.#shortestMs, durationMs);
    if (durationMs < instantShare * timeoutMs) return;
    if (this.#limit === undefined) this.#detector.completed(nowMs, durationMs, timeoutMs);
    // A call that overtakes those that piled up shows that they are not in a queue.
    else if (startMs < this.#limit.sinceMs && durationMs < this.#limit.timeoutMs / 4) this.#lift();
  }

  /** Records that a call timed out or was cancelled while its handler ran. */
  cancelled(nowMs: number, deadlineMs: number): void {
    // The caller's timer started before the call was read, so a timeout often arrives as an earlier cancellation.
    if (deadlineMs - nowMs > this.#detector.timeoutMs / 4) return;
    if (this.#limit?.isDraining === true) this.#limit.overloadedAtMs = nowMs;
    const capacity = this.#limit === undefined ? this.#detector.expired(nowMs) : undefined;
    if (capacity === undefined) return;
    const { timeoutMs } = this.#detector;
    this.#limit = {
      sinceMs: nowMs,
      timeoutMs,
      targetMs: Math.min(0.75 * timeoutMs, Math.max(0.4 * timeoutMs, 1.5 * this.#shortestMs)),
      firstCapacity: capacity,
      capacity,
      overloadedAtMs: nowMs,
      isDraining: true,
      isLasting: false,
      isClosed: [false, false, false],
      periodStartMs: nowMs,
      periodInTime: this.inTime,
      periodRunning: this.running,
    };
  }

  /** Updates the method's estimated throughput once per call timeout. Returns false if limiting does not help. */
  #adjust(limit: Limit, nowMs: number): boolean {
    const elapsedMs = nowMs - limit.periodStartMs;
    if (elapsedMs < limit.timeoutMs) return true;
    const goodput = (this.inTime - limit.periodInTime) / elapsedMs;
    const isStuck = limit.isDraining && this.running >= limit.periodRunning;
    if (!limit.isDraining) limit.capacity = (limit.capacity + goodput) / 2;
    this.#startPeriod(limit, nowMs);
    return !isStuck && limit.capacity > limit.firstCapacity / 3;
  }

  #startPeriod(limit: Limit, nowMs: number): void {
    limit.periodStartMs = nowMs;
    limit.periodInTime = this.inTime;
    limit.periodRunning = this.running;
  }

  #lift(): undefined {
    this.#limit = undefined;
    this.#detector.reset();
    return undefined;
  }
}
