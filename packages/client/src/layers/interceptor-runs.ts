// Tested in test/integration/client/handled-in-layers.test.ts.
import { type Handled, type Interceptor, type InterceptorReply, isRpcError } from "@pipit/core";
import { ignoreRejection, isFromCall } from "@pipit/core/internal";
import { withHandled } from "../call/call-error.ts";
import type { ClientCall } from "../call/client-call.ts";

/**
 * Keeps `handled: "no"` true among the interceptors of one call. One may give up while a later one still runs and can
 * send the call. And one may throw the error of another call, which an earlier one would retry.
 */
export class InterceptorRuns {
  /** The interceptors. All but the first are wrapped, so that their runs are tracked. */
  readonly chain: readonly Interceptor[];
  readonly #call: ClientCall;
  /** For each interceptor, the number of its runs that have not settled. */
  readonly #openCounts: number[] = [];

  constructor(call: ClientCall) {
    this.#call = call;
    this.chain = call.plan.core.interceptors.map((one, index) => (index === 0 ? one : this.#tracked(one, index)));
  }

  /** Returns undefined for a sole interceptor, which has no other to inform. */
  static of(call: ClientCall): InterceptorRuns | undefined {
    return call.plan.core.interceptors.length > 1 ? new InterceptorRuns(call) : undefined;
  }

  #maySendAfter(index: number): boolean {
    return !this.#call.isRefused && this.#openCounts.slice(index + 1).some((count) => count > 0);
  }

  #tracked(interceptor: Interceptor, index: number): Interceptor {
    return (request, next) => {
      let passedOn: Promise<InterceptorReply> | undefined;
      let result: Promise<InterceptorReply>;
      try {
        result = interceptor(request, (passed) => (passedOn = next(passed)));
      } catch (thrown) {
        result = Promise.reject(thrown);
      }
      // Tracking costs a promise, and is needless if the interceptor only returns the result of `next()`.
      if (result === passedOn) return result;
      this.#count(index, 1);
      const tracked: Promise<InterceptorReply> = Promise.resolve(result).then(
        (reply) => (this.#count(index, -1), reply),
        (thrown: unknown) => {
          this.#count(index, -1);
          // The interceptor may have handled its own rejection, so that an earlier one need not await `next()`.
          ignoreRejection(tracked);
          throw this.#corrected(thrown, index);
        },
      );
      return tracked;
    };
  }

  #count(index: number, change: number): void {
    this.#openCounts[index] = (this.#openCounts[index] ?? 0) + change;
  }

  /** Copies another call's error that says `"no"`, if this call's handler may have run, or may still. */
  #corrected(thrown: unknown, index: number): unknown {
    const { log } = this.#call;
    if (!isRpcError(thrown) || thrown.handled !== "no" || !isFromCall(thrown)) return thrown;
    // The error of one `next()` describes only that attempt, as it does for a sole interceptor.
    if (log.isInnerError(thrown)) return thrown;
    const handled: Handled = log.handledSoFar === "no" && this.#maySendAfter(index) ? "maybe" : log.handledSoFar;
    return handled === "no" ? thrown : withHandled(thrown, handled);
  }
}
