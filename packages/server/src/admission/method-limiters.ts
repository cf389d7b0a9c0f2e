import type { Method } from "@pipit/core";
import type { ServerCall } from "../call/server-call.ts";
import { MethodLimiter } from "./method-limiter.ts";

/** Reports the unary calls of a server to one {@link MethodLimiter} per method. */
export class MethodLimiters {
  readonly #byMethod = new WeakMap<Method, MethodLimiter>();
  /** The method whose concurrency limiter was last looked up, cached since consecutive calls often share a method. */
  #lastMethod: Method | undefined = undefined;
  #last: MethodLimiter | undefined = undefined;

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
    if (method === this.#lastMethod) return this.#last;
    let limiter = this.#byMethod.get(method);
    if (limiter === undefined && method.kind === "unary") this.#byMethod.set(method, (limiter = new MethodLimiter()));
    this.#lastMethod = method;
    return (this.#last = limiter);
  }
}

function recordTimed(limiter: MethodLimiter, { cancelled, core, deadlineMs }: ServerCall, arrivedAtMs: number): void {
  const nowMs = core.clock.now();
  const wasCancelled = cancelled !== undefined;
  if (!wasCancelled && nowMs <= deadlineMs) limiter.inTime++;
  limiter.sampled(nowMs, arrivedAtMs, deadlineMs, wasCancelled);
  // A busy event loop delays the deadline timer.
  if (!wasCancelled && nowMs > deadlineMs) limiter.cancelled(nowMs, deadlineMs);
}
