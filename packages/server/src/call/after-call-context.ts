// Tested in test/integration/server/after-call.test.ts.
import type { CallContext, Metadata, Method, Peer } from "@pipit/core";
import { type CallEnvironment, callRetryBudget } from "@pipit/core/internal";
import type { ServerCall } from "./server-call.ts";

/**
 * What `currentContext()` returns in a function given to `afterCall`, and so the parent of its nested calls. The
 * deadline, signal and retry budget are the function's own. Everything else is the call's.
 */
export class AfterCallContext implements CallContext {
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  readonly retries: CallContext["retries"] = { left: callRetryBudget };
  /** Set when the function has ended or timed out. Work that it left running then makes independent calls. */
  ended = false;
  readonly #call: ServerCall;

  constructor(call: ServerCall, deadlineMs: number, signal: AbortSignal) {
    this.#call = call;
    this.deadlineMs = deadlineMs;
    this.signal = signal;
  }

  get traceparent(): string | undefined {
    return this.#call.context.traceparent;
  }

  get tracestate(): string | undefined {
    return this.#call.context.tracestate;
  }

  get criticality(): 0 | 1 | 2 {
    return this.#call.context.criticality;
  }

  get tag(): string | undefined {
    return this.#call.context.tag;
  }

  get user(): unknown {
    return this.#call.user;
  }

  // In a handler, `currentContext()` is the handler's `Context`. Helpers that ask it who is calling work here too.

  get metadata(): Metadata {
    return this.#call.metadata;
  }

  get peer(): Peer {
    return this.#call.peer;
  }

  get method(): Method {
    return this.#call.method;
  }

  /** For `Locals.get`. */
  get getLocals(): CallEnvironment["getLocals"] {
    return this.#call.environment?.getLocals;
  }

  /** Throws if the call had a transaction, as the handler's context does. */
  get transaction(): unknown {
    return this.#call.transaction;
  }
}
