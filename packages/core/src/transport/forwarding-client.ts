import type { CallOptions } from "../contract/call-options.ts";
import type { Method } from "../contract/contract.ts";
import type { Interceptor } from "../interceptors/interceptor.ts";

/** What the server's `forward` needs of a client. It is declared here, because neither package imports the other. */
export interface ForwardingClient {
  /**
   * Prepares calls of `method` whose replies a gateway passes on. Interceptors and observers see `method`.
   *
   * @param unvalidated the method without its validators, for the transport: the gateway's server validates the reply
   */
  forwardingCaller(method: Method, unvalidated: Method): ForwardingCaller;
}

/** Calls one method of a backend. */
export interface ForwardingCaller {
  /** Returns a promise of the reply, or the stream of replies. */
  readonly send: (input: unknown, options: CallOptions) => unknown;
  /** Like `send`, for the retry of a `once` call that may have run. Marks all its attempts `any-process`. */
  readonly resend: ForwardingCaller["send"];
  /** The client's option `retry.sharedReplyStore`. */
  readonly sharesReplyStore: boolean;
  /** Returns a caller that runs `create()` after the client's interceptors, if it has any. A fetch client lacks this. */
  withLastInterceptor?(create: () => Interceptor): ForwardingCaller;
}

/** Key of a fetch client's {@link FetchBackend}. Registered, so that another copy of Pipit finds it too. */
export const fetchBackendKey: unique symbol = Symbol.for("pipit.fetchBackend.1");

/** What `forward` needs of a fetch client. The server does the rest, since pages download the client. */
export interface FetchBackend {
  /**
   * Returns a function that calls `method`. It takes the options of a fetch client's call.
   *
   * @param passesOnRetries whether the function serves as {@link ForwardingCaller.resend}
   */
  callerOf(method: Method, passesOnRetries: boolean): ForwardingCaller["send"];
  readonly sharesReplyStore: boolean;
}
