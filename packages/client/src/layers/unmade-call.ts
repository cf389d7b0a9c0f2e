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
import { unsentError } from "../call/report/call-error.ts";
import { tellUnsent } from "../call/report/unsent-call.ts";
import { CallLog } from "../call/state/call-log.ts";
import { type CallPlan, isBounded } from "../call/state/call-plan.ts";
import type { CallHost } from "../call/state/call-host.ts";
import { holdCall } from "./hold-call.ts";
import type { Turn } from "../time/turn-clock.ts";
import type { Waiter } from "../endpoints/waiters.ts";

/**
 * A call that its interceptors have not made yet. One of them may wait for something that never comes, so it ends as any call does: with its deadline, its
 * signal, its parent or the client. Once it is made it ends by itself, and they may take as long as they need with what it gave.
 */
export class UnmadeCall {
  readonly #core: CallHost;
  readonly #plan: CallPlan;
  readonly #options: CallOptions | undefined;
  readonly #started: Turn;
  #isMade = false;
  #refusal: RpcError | undefined = undefined;
  #held: Waiter | undefined = undefined;
  /** That of the handler that makes the call. Only known if the interceptors have let it wait. */
  #parent: CallContext | undefined = undefined;

  constructor(core: CallHost, plan: CallPlan, options: CallOptions | undefined) {
    this.#core = core;
    this.#plan = plan;
    this.#options = options;
    this.#started = core.turn.current();
  }

  /**
   * Must be called when they make it. Returns the time that it may take, where that is not what its options say: their own time is part of it.
   *
   * @throws RpcError if the call has ended by now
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

  /** Whether the interceptors make it where other code runs than that of the caller's handler. Then it must be made by {@link makeForCaller}. */
  get isAstray(): boolean {
    return this.#held !== undefined && runsForOther(this.#parent);
  }

  makeForCaller(next: Next, request: InterceptorRequest): Promise<InterceptorReply> {
    return runInContext(this.#parent, () => next(request));
  }

  /**
   * Must be called when they have failed, in the caller's async context. If the call was not made, its observer learns of it here: to the caller it is a
   * failed call like any other, as when there is no token for it.
   */
  refuse(thrown: unknown): void {
    if (this.#isMade) return;
    tellUnsent(this.#core, this.#plan.method, this.#refusal ?? this.#unsent(RpcError.from(thrown)));
  }

  /** The error of a call that ends now. */
  #unsent(cause: RpcError): RpcError {
    const { method, route } = this.#plan;
    return unsentError(cause, new CallLog().record(method, route.text, this.#elapsedMs()));
  }

  #elapsedMs(): number {
    return this.#core.turn.now() - this.#started.nowMs - this.#started.lateMs;
  }

  /** What the interceptors return, or the error of a call that has ended before they made it. */
  guard(running: Promise<InterceptorReply>): Promise<InterceptorReply> {
    // As with most interceptors, which call `next()` at once.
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
        // With the promise itself, so that the stack of its error names the lines that await the call.
        if (error === undefined) return resolve(running);
        this.#refusal = this.#unsent(error);
        reject(this.#refusal);
      });
    });
  }
}
