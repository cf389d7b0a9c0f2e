import type { CallSource, Clock } from "@pipit/core";
import type { ServerCall } from "../call/server-call.ts";
import { QueuedCall } from "./queued-call.ts";
import { WaitingLane } from "./waiting-lane.ts";

/*
 * Time slicing for CPU-bound handlers. Calls start as they are read, until one iteration of the event loop has taken
 * `sliceMs`. Further calls join a backlog, which runs one slice per iteration. So sockets are still read: probes are
 * answered, cancellations arrive, and a deadline starts when its call arrives and not seconds later.
 *
 * A burst only waits. But once calls expire in the backlog, first-in-first-out order would start every call just before
 * its deadline. So then calls that have waited for half of their timeout are shed. The other half is left for what the
 * server cannot see: the network, the socket's buffer and the handler.
 */

/** Time slice: how many milliseconds the server may keep starting calls before it yields to the event loop. */
const sliceMs = 25;
/** Period, in ms, in which the scheduler reads the clock for the first `denseReads` calls, then once per `stride`. */
const windowMs = 250;
const denseReads = 256;
const stride = 32;
/**
 * Cheap deferred calls start in groups that take about this many ms, mostly from one connection. A callback and a
 * socket write per call would cost several times more than the call, and keep the server saturated.
 */
const stepMs = 2;
const maxCallsPerStep = 64;
/** Most calls deferred to later event loop iterations. Beyond it, calls run at once, which applies backpressure. */
const maxCalls = 16_384;
const maxBytes = 32 * 1024 * 1024;

/** Options of {@link CallScheduler}. */
export interface CallSchedulerOptions {
  readonly clock: Clock;
  /** Most open calls of one connection. */
  readonly maxStreams: number;
  /** Starts a call that was deferred to a later event loop iteration. */
  readonly onReady: (call: ServerCall) => void;
  /** Ends a call that expired or was cancelled while it was deferred to a later event loop iteration. */
  readonly onExpired: (call: ServerCall) => void;
  /** Rejects a call that is unlikely to meet its deadline. */
  readonly onShed: (call: ServerCall, retryAfterMs: number) => void;
  /** Rejects a call that has waited as long as its service's `targetLatencyMs` allows. */
  readonly onMissedTarget: (call: ServerCall) => void;
}

class DeferredCall extends QueuedCall {
  readonly sinceMs: number = this.call.core.clock.now();
  readonly timeoutMs: number = this.answerByMs - this.sinceMs;
  readonly bytes: number = this.call.incoming.requestBytes.length;
}

/** Decides whether a call starts in this iteration of the event loop, and runs or sheds the calls that do not. */
export class CallScheduler {
  readonly #options: CallSchedulerOptions;
  /** The queues of calls deferred to a later event loop iteration, one per criticality, most critical first. */
  readonly #lanes: readonly WaitingLane<DeferredCall>[] = [new WaitingLane(), new WaitingLane(), new WaitingLane()];
  #size = 0;
  #bytes = 0;
  /** `measuring`: a callback at the end of this event loop iteration is pending. `slicing`: new calls are deferred. */
  #state: "idle" | "measuring" | "slicing" = "idle";
  #sliceStartMs = 0;
  #callsPerStep = 1;
  #windowStartMs = Number.NEGATIVE_INFINITY;
  #reads = 0;
  #untilRead = 1;
  /** The clock time until which deferred calls that have waited for half of their timeout are rejected. */
  #shedUntilMs = Number.NEGATIVE_INFINITY;
  #expiredTimeoutMs = 0;

  constructor(options: CallSchedulerOptions) {
    this.#options = options;
  }

  /** The number of calls that are deferred to a later event loop iteration. */
  get size(): number {
    return this.#size;
  }

  /** Notes a new call, and checks at intervals whether to yield to the event loop. Returns the time if it checked. */
  sample(): number | undefined {
    if (--this.#untilRead > 0) return undefined;
    const nowMs = this.#options.clock.now();
    if (nowMs - this.#windowStartMs > windowMs) {
      this.#windowStartMs = nowMs;
      this.#reads = 0;
    }
    this.#untilRead = ++this.#reads < denseReads ? 1 : stride;
    if (this.#state === "idle") {
      this.#state = "measuring";
      this.#sliceStartMs = nowMs;
      this.#options.clock.after(0, this.#onIterationEnd, background);
    } else if (nowMs - this.#sliceStartMs > sliceMs) this.#state = "slicing";
    return nowMs;
  }

  /** Whether the event loop is busy, so that new calls must be queued with {@link defer} instead of starting now. */
  get isSlicing(): boolean {
    return this.#state === "slicing";
  }

  /** Queues a call to start in a later event loop iteration, because the current iteration has run too long. */
  defer(call: ServerCall): void {
    const maxWaitMs =
      call.entry.latencyLimiter?.maxWaitMs(this.#options.clock.now(), call.incoming.criticality) ??
      Number.POSITIVE_INFINITY;
    const deferred: DeferredCall = new DeferredCall(call, maxWaitMs, () => this.#onGone(deferred));
    this.#laneOf(deferred).add(deferred);
    this.#size++;
    this.#bytes += deferred.bytes;
    // A one-way call has no caller that could retry it, so it runs however late it is.
    deferred.wait(call.method.kind !== "oneway");
    while (this.#size > maxCalls || this.#bytes > maxBytes || this.#fills(deferred.source)) this.#runNext();
  }

  /** Whether deferred calls keep a connection at `maxStreams`, where protocols without flow control reject calls. */
  #fills(source: CallSource): boolean {
    let count = 0;
    for (const lane of this.#lanes) count += lane.countOf(source);
    return count > 0 && count + source.running >= this.#options.maxStreams;
  }

  /** Starts all deferred calls now, without yielding to the event loop. */
  flush(): void {
    while (this.#size > 0) this.#runNext();
  }

  readonly #onIterationEnd = (): void => {
    const isLong = this.#options.clock.now() - this.#sliceStartMs > sliceMs;
    this.#callsPerStep = 1;
    if (isLong || this.#size > 0) this.#scheduleSlice(Math.min(this.#size, stride));
    else this.#state = "idle";
  };

  /**
   * Schedules a slice of at most `steps` callbacks for the next event loop iteration. Promise callbacks run between
   * them, so that a handler's work after an `await` counts too. A step starts one call, or more while steps are short.
   */
  #scheduleSlice(steps: number): void {
    const { clock } = this.#options;
    this.#state = "slicing";
    let step = 0;
    let usedSteps = 0;
    let lastStepMs: number | undefined;
    const onStep = (): void => {
      const nowMs = clock.now();
      if (step++ === 0) this.#sliceStartMs = nowMs;
      if (lastStepMs !== undefined) {
        const growth = Math.min(2, stepMs / (nowMs - lastStepMs));
        this.#callsPerStep = Math.max(1, Math.min(maxCallsPerStep, Math.floor(growth * this.#callsPerStep)));
      }
      lastStepMs = undefined;
      const endMs = this.#sliceStartMs + sliceMs;
      if (step > steps) {
        if (nowMs <= endMs && this.#size === 0) this.#state = "idle";
        else this.#scheduleSlice(2 * usedSteps + 1);
      } else if (nowMs <= endMs && this.#size > 0) {
        usedSteps++;
        let left = this.#callsPerStep;
        // Skipped calls do not count: they say nothing about the cost of a handler.
        while (left > 0 && this.#size > 0 && (left === this.#callsPerStep || clock.now() <= endMs)) {
          if (this.#runNext(left === 1)) left--;
        }
        if (left === 0) lastStepMs = nowMs;
      }
    };
    for (let count = 0; count <= steps; count++) clock.after(0, onStep, background);
  }

  /** Starts, skips or sheds the next deferred call. Returns whether it started. */
  #runNext(endsTurn = true): boolean {
    let next: DeferredCall | undefined;
    for (const lane of this.#lanes) next ??= lane.take(always, endsTurn);
    if (next === undefined) return false;
    this.#forget(next);
    const call = next.leave();
    const nowMs = this.#options.clock.now();
    if (call.method.kind === "oneway" || (nowMs < next.deadlineMs && !this.#shouldShed(next, nowMs))) {
      this.#options.onReady(call);
      return true;
    }
    if (nowMs >= next.deadlineMs) this.#endWait(next, nowMs);
    else {
      this.#shedUntilMs = nowMs + this.#expiredTimeoutMs;
      this.#options.onShed(call, next.timeoutMs / 4);
    }
    return false;
  }

  #shouldShed({ sinceMs, timeoutMs }: DeferredCall, nowMs: number): boolean {
    // The expiry of calls with a short timeout says nothing about calls with a much longer one.
    if (nowMs >= this.#shedUntilMs || timeoutMs > 2 * this.#expiredTimeoutMs) return false;
    return nowMs - sinceMs > timeoutMs / 2 && this.#size > 0;
  }

  #onGone(deferred: DeferredCall): void {
    this.#laneOf(deferred).delete(deferred);
    this.#forget(deferred);
    this.#endWait(deferred, this.#options.clock.now());
  }

  /** Ends a call that was cancelled, or has waited until its deadline or its service's latency target. */
  #endWait(deferred: DeferredCall, nowMs: number): void {
    const { call, deadlineMs, answerByMs } = deferred;
    if (!call.open || deadlineMs === answerByMs) return this.#expire(deferred, nowMs);
    call.entry.latencyLimiter?.waitedTooLong(nowMs, call.incoming.criticality);
    this.#options.onMissedTarget(call);
  }

  #expire({ call, sinceMs, timeoutMs }: DeferredCall, nowMs: number): void {
    // The caller's timer started before the call was read, so an expiry often arrives as an earlier cancellation.
    if (nowMs - sinceMs >= 0.75 * timeoutMs) {
      this.#expiredTimeoutMs = nowMs < this.#shedUntilMs ? Math.max(this.#expiredTimeoutMs, timeoutMs) : timeoutMs;
      this.#shedUntilMs = Math.max(this.#shedUntilMs, nowMs + timeoutMs);
    }
    this.#options.onExpired(call);
  }

  #forget({ bytes }: DeferredCall): void {
    this.#size--;
    this.#bytes -= bytes;
  }

  #laneOf({ criticality }: DeferredCall): WaitingLane<DeferredCall> {
    return this.#lanes[2 - criticality] as WaitingLane<DeferredCall>;
  }
}

/** Runs the scheduler's callbacks outside the async context of the call that scheduled them. */
const background = { background: true } as const;

function always(): boolean {
  return true;
}
