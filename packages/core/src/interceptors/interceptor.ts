import type { CallEnd } from "../contract/call-options.ts";
import type { Method } from "../contract/contract.ts";
import type { Metadata } from "../errors/metadata.ts";
import { RpcError } from "../errors/rpc-error.ts";

interface RequestBase {
  readonly method: Method;
  /** The request's metadata. Interceptors may change them before they call `next`, or pass on others. */
  readonly metadata: Metadata;
  /** Fires when the call is cancelled. An interceptor of a client may pass on another one, to cancel it; to a handler, that of its call counts. */
  readonly signal: AbortSignal;
  /** On a server with `identify`: the user that it returned. Passing on another one does not change `context.user`. */
  readonly user?: unknown;
}

/** A call with one request message. */
export interface UnaryInterceptorRequest extends RequestBase {
  readonly streaming: false;
  readonly message: unknown;
}

/** A call with a stream of request messages. */
export interface StreamInterceptorRequest extends RequestBase {
  readonly streaming: true;
  readonly messages: AsyncIterable<unknown>;
}

export type InterceptorRequest = UnaryInterceptorRequest | StreamInterceptorRequest;

interface ReplyBase {
  /** Sent before the first reply. */
  readonly metadata: Metadata;
  /** Sent with the end; complete once the reply or its stream has ended. */
  readonly trailers: Metadata;
  /**
   * How the call that `next` made has ended. Its `record` says which servers it went to, how often, and how long each took. Only in clients, and for streams
   * once their end has come. The error of a failed call has the same as `record`.
   */
  readonly end?: CallEnd | undefined;
}

/** One reply message. */
export interface UnaryInterceptorReply extends ReplyBase {
  readonly streaming: false;
  readonly message: unknown;
}

/** A stream of reply messages. */
export interface StreamInterceptorReply extends ReplyBase {
  readonly streaming: true;
  readonly messages: AsyncIterable<unknown>;
}

export type InterceptorReply = UnaryInterceptorReply | StreamInterceptorReply;

/**
 * Refuses what is no request or reply, such as the undefined of an interceptor that forgot its `return`.
 *
 * @throws RpcError `internal` that says what was expected
 */
export function assertInterceptor(part: "request" | "reply", given: InterceptorRequest | InterceptorReply): void {
  if (typeof given === "object" && given !== null && typeof given.streaming === "boolean") return;
  const text =
    part === "reply"
      ? "An interceptor returned no reply; it must return what next() gave, or its own"
      : "An interceptor called next() with no request; it must pass on the one it got, or its own";
  throw new RpcError("internal", text);
}

/** Runs the rest of the call: the other interceptors, then the call itself. */
export type Next = (request: InterceptorRequest) => Promise<InterceptorReply>;

/**
 * Wraps calls on either side. The first one given to `use` is outermost; on the client it wraps the whole call, retries
 * included. `X` extends the request on a server with `identify`: `{ user: Account }`.
 *
 * @example
 * ```ts
 * const logging: Interceptor = async (request, next) => {
 *   const reply = await next(request);
 *   console.log(request.method.name, "answered");
 *   return reply;
 * };
 * ```
 */
export type Interceptor<X = unknown> = (request: InterceptorRequest & X, next: Next) => Promise<InterceptorReply>;

/** Returns a longer copy of the list, so that running calls keep theirs. @throws TypeError unless it is a function */
export function addInterceptor(list: readonly Interceptor[], interceptor: Interceptor): readonly Interceptor[] {
  if (typeof interceptor === "function") return [...list, interceptor];
  throw new TypeError(`Interceptor: expected a function, got ${typeof interceptor}`);
}
