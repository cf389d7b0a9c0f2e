// Tested in packages/conformance/test/calls/handled-in-layers.test.ts.
import type { Interceptor } from "@pipit/core";
import type { ClientCall } from "../call/client-call.ts";

/**
 * Tracks the interceptors of one call, since one may give up while a later one still runs and can send the call.
 * Observing a result costs a promise, so that waits until the call fails, or until an interceptor runs again.
 */
export class InterceptorRuns {
  /** The interceptors, wrapped so that their runs are tracked. */
  readonly chain: readonly Interceptor[];
  readonly #call: ClientCall;
  readonly #unobserved: Promise<unknown>[] = [];
  /** The number of observed results that have not settled. */
  #openCount = 0;

  constructor(call: ClientCall) {
    this.#call = call;
    this.chain = call.plan.core.interceptors.map(
      (interceptor) => (request, next) => this.#add(Promise.resolve(interceptor(request, next))),
    );
  }

  /** Returns undefined for a sole interceptor, which has ended when its call fails. */
  static of(call: ClientCall): InterceptorRuns | undefined {
    return call.plan.core.interceptors.length > 1 ? new InterceptorRuns(call) : undefined;
  }

  /** Whether the call would fail with `handled: "no"`, although `next()` could still send it. */
  get needsCheck(): boolean {
    return this.#call.log.handledSoFar === "no" && !this.#call.isRefused;
  }

  /** Makes the call report `handled: "maybe"` if an interceptor is still running. */
  async check(): Promise<void> {
    this.#observe();
    // The callbacks of settled results run first.
    await Promise.resolve();
    if (this.#openCount > 0) this.#call.log.addHandled("maybe");
  }

  #add<T>(result: Promise<T>): Promise<T> {
    // An interceptor may restart a stream for months, so the list must not grow.
    if (this.#unobserved.push(result) > this.chain.length) this.#observe();
    return result;
  }

  #observe(): void {
    const onSettled = (): number => this.#openCount--;
    this.#openCount += this.#unobserved.length;
    for (const result of this.#unobserved.splice(0)) result.then(onSettled, onSettled);
  }
}
