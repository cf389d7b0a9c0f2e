import {
  type Interceptor,
  type InterceptorReply,
  type InterceptorRequest,
  type Metadata,
  type Method,
  type Next,
  streamsOutput,
} from "@pipit/core";
import {
  assertInterceptor,
  isThenable,
  keepScope,
  runInContext,
  runInterceptors,
  runsForOther,
  ScopedItems,
} from "@pipit/core/internal";
import { toAsyncIterable } from "./items.ts";
import { beginHandler } from "./claimed-call.ts";
import type { Call } from "./call.ts";

/** Runs a call through the interceptors, the first one outermost, with the handler at the end. {@link resultOf} reads what they return. */
export function intercept(interceptors: readonly Interceptor[], call: Call, input: unknown): Promise<InterceptorReply> {
  const streams = call.requests !== undefined || streamsOutput(call.method);
  const request = new CallRequest(call, input, () => call.signal);
  const next: Next = (passed) => (runsForOther(call) ? callInContext(call, passed) : callHandler(call, passed));
  return runInterceptors(interceptors, request as InterceptorRequest, next, streams);
}

/**
 * What a handler would return: a message, or something to iterate. Takes over the reply's metadata and trailers if an interceptor has replaced them.
 *
 * @throws RpcError when the interceptors returned no reply
 */
export function resultOf(call: Call, reply: InterceptorReply): unknown {
  assertInterceptor("reply", reply);
  if (reply.metadata !== call.replyMetadata) {
    for (const [name, value] of reply.metadata) call.replyMetadata.set(name, value);
  }
  if (reply.trailers !== call.trailers) for (const [name, value] of reply.trailers) call.trailers.set(name, value);
  return reply.streaming ? reply.messages : reply.message;
}

const signalOf: unique symbol = Symbol("signal");

/** The request that the first interceptor gets. */
class CallRequest {
  declare readonly signal: AbortSignal;
  declare readonly method: Method;
  declare readonly metadata: Metadata;
  declare readonly user?: unknown;
  declare readonly streaming: boolean;
  declare readonly message?: unknown;
  declare readonly messages?: unknown;
  declare readonly [signalOf]: () => AbortSignal;

  constructor({ method, metadata, requests, user }: Call, input: unknown, signal: () => AbortSignal) {
    // First: V8 takes three times as long to add a getter to an object that has other members.
    defineGetter.call(this, "signal", getSignal);
    this.method = method;
    this.metadata = metadata;
    this.streaming = requests !== undefined;
    if (this.streaming) this.messages = input;
    else this.message = input;
    this[signalOf] = signal;
    if (user !== undefined) this.user = user;
  }
}

/**
 * A getter, so that an AbortController is made only if an interceptor reads it, and a member of each request, so that copies have it. One function for all,
 * since V8 handles objects that have a getter of their own a hundred times as slowly.
 */
function getSignal(this: CallRequest): AbortSignal {
  return this[signalOf]();
}

/** An old function of the language that does just this. `Object.defineProperty` looks up six members of a descriptor, which takes as long again. */
const { __defineGetter__: defineGetter } = Object.prototype as unknown as {
  __defineGetter__(this: object, name: string, get: (this: CallRequest) => AbortSignal): void;
};

function callInContext(call: Call, request: InterceptorRequest): Promise<InterceptorReply> {
  return runInContext(call, () => callHandler(call, request));
}

/** The `next` of the last interceptor. */
function callHandler(call: Call, request: InterceptorRequest): Promise<InterceptorReply> {
  try {
    assertInterceptor("request", request);
    if (request.metadata !== call.metadata) call.metadata = request.metadata;
    if (call.claimed !== undefined) beginHandler(call.claimed);
    // With what the interceptors have stored, such as the caller's name or a tracer's span.
    call.scope = keepScope();
    const result = call.entry.handler(request.streaming ? request.messages : request.message, call);
    if (isThenable(result)) return Promise.resolve(result).then((given) => replyOf(call, given));
    return Promise.resolve(replyOf(call, result));
  } catch (error) {
    return Promise.reject(error);
  }
}

/** What interceptors get for the result of a handler. */
function replyOf(call: Call, given: unknown): InterceptorReply {
  const { replyMetadata: metadata, trailers } = call;
  if (!streamsOutput(call.method)) return { streaming: false, message: given, metadata, trailers };
  const items = toAsyncIterable(given);
  return { streaming: true, messages: new ScopedItems(() => items[Symbol.asyncIterator]()), metadata, trailers };
}
