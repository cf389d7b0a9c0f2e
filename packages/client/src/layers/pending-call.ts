import {
  type CallContext,
  type CallOptions,
  currentContext,
  type InterceptorReply,
  type InterceptorRequest,
  type Next,
  RpcError,
} from "@pipit/core";
import { runInContext, runsForOther } from "@pipit/core/internal";
import { unsentError } from "../call/call-error.ts";
import { reportUnsent } from "../call/observed-call.ts";
import { CallLog } from "../call/call-log.ts";
import { type CallPlan, isBounded } from "../call/call-plan.ts";
import { tagOf } from "../call/state/call-route.ts";
import type { CallHost } from "../call/state/call-host.ts";
import { holdCall } from "./hold-call.ts";
import type { Turn } from "../time/turn-clock.ts";
import type { Waiter } from "../endpoints/waiters.ts";

/**
 * A call whose interceptors have not called `next()` yet. An interceptor may hang, so the deadline, signal, parent call
 * and the client's close still apply. After `next()`, the inner call enforces these itself.
 */
export class PendingCall {
  readonly #core: CallHost;
  readonly #plan: CallPlan;
  readonly #options: CallOptions | undefined;
  readonly #started: Turn;
  #isMade = false;
  #refusal: RpcError | undefined = undefined;
  #held: Waiter | undefined = undefined;
  /** Context of the server handler that made this nested call, saved in case an interceptor calls `next()` later. */
  #parent: CallContext | undefined = undefined;

  constructor(core: CallHost, plan: CallPlan, options: CallOptions | undefined) {
    this.#core = core;
    this.#plan = plan;
    this.#options = options;
    this.#started = core.turn.current();
  }

  /**
   * Records that the interceptors called `next()`. Returns the call's timeout minus the time spent in interceptors, or
   * undefined for the default timeout.
   * @throws RpcError if the call has already ended
   */
  make(): number | undefined {
    if (this.#refusal !== undefined) throw this.#refusal;
    this.#isMade = true;
    this.#held?.resume();
    const options = this.#options;
    const elapsedMs = this.#elapsedMs();
    if (elapsedMs === 0) return options?.timeoutMs;
    const given = options?.timeoutMs ?? (isBounded(this.#plan) ? this.#plan.timeoutMs : undefined);
    return given === undefined ? undefined : given - elapsedMs;
  }

  /** Whether an interceptor calls `next()` from the async context of another incoming call than the caller's. */
  get isInOtherContext(): boolean {
    return this.#held !== undefined && runsForOther(this.#parent);
  }

  makeForCaller(next: Next, request: InterceptorRequest): Promise<InterceptorReply> {
    return runInContext(this.#parent, () => next(request));
  }

  /**
   * Reports a call as failed to the observer if its interceptors threw without calling `next()`, for example for lack
   * of a token. Must be called in the caller's async context.
   */
  refuse(thrown: unknown): void {
    if (this.#isMade) return;
    reportUnsent(this.#core, this.#plan.method, this.#refusal ?? this.#unsent(RpcError.from(thrown)));
  }

  /** Adds the call's method, target and elapsed time to `cause`, for a call that ends before it was sent. */
  #unsent(cause: RpcError): RpcError {
    const { method, route } = this.#plan;
    return unsentError(cause, new CallLog().record(method, route.text, this.#elapsedMs(), tagOf(this.#options)));
  }

  #elapsedMs(): number {
    return this.#core.turn.now() - this.#started.nowMs - this.#started.lateMs;
  }

  /** Awaits the interceptor chain, but rejects if the call times out or is cancelled before the chain sends it. */
  guard(running: Promise<InterceptorReply>): Promise<InterceptorReply> {
    // Most interceptors call `next()` synchronously.
    return this.#isMade ? running : this.#hold(running);
  }

  #hold(running: Promise<InterceptorReply>): Promise<InterceptorReply> {
    this.#parent = currentContext();
    return new Promise<InterceptorReply>((resolve, reject) => {
      const interceptors = {
        awaited: "the interceptors",
        wait: (call: Waiter) => void (this.#held = call),
        leave: () => undefined,
      };
      // Interceptors may also answer or fail without making the call.
      const goOn = (): void => this.#held?.resume();
      running.then(goOn, goOn);
      holdCall(this.#core, this.#plan, this.#options, interceptors, (error) => {
        // Resolve with the promise itself, so that its error's stack shows the code that awaits the call.
        if (error === undefined) return resolve(running);
        this.#refusal = this.#unsent(error);
        reject(this.#refusal);
      });
    });
  }
}
