// Tested in test/integration/client-and-server/interceptors.test.ts.
import type { InterceptorReply, InterceptorRequest, Items, Metadata, Method, Next } from "@pipit/core";
import {
  assertInterceptor,
  type CallEnvironment,
  isThenable,
  PassedInput,
  passingInput,
  runInContext,
  runInterceptors,
  runsForOther,
  ScopedItems,
  streamsOutput,
} from "@pipit/core/internal";
import { interceptOnce } from "./intercept-once.ts";
import { adoptMetadata, interceptorsOf } from "./interceptor-metadata.ts";
import { flushAtFirstWait, flushIfPending } from "../reply/flush-headers.ts";
import { HandlerStream } from "../reply/handler-stream.ts";
import type { ServerCall } from "../server-call.ts";

/** Whether interceptors apply to a call. Only a protocol's public built-in methods are exempt. */
export function hasInterceptors({ core, entry }: ServerCall): boolean {
  return core.interceptors.length > 0 && entry.builtIn?.isPublic !== true;
}

/** Runs a call through the interceptors, first outermost, and the handler. {@link resultOf} unwraps the result. */
export function intercept(call: ServerCall, input: unknown): Promise<InterceptorReply> {
  const streams = call.requests !== undefined || streamsOutput(call.method);
  const passed = call.requests === undefined ? input : new PassedInput(input as Items<unknown>, usedUploadError);
  const request = new CallRequest(call, passed, () => call);
  const next: Next = (last) => (runsForOther(call.context) ? callInContext(call, last) : callHandler(call, last));
  if (call.claim !== undefined) return interceptOnce(call, request as InterceptorRequest, next);
  // The reply of a single interceptor goes straight to `resultOf`, which saves the wrapper's promise.
  const { interceptors } = call.core;
  const chain = interceptors.length === 1 && !streams ? interceptors : interceptorsOf(call);
  return runInterceptors(
    call.requests === undefined ? chain : chain.map(passingInput),
    request as InterceptorRequest,
    next,
    streams,
  );
}

function usedUploadError(): TypeError {
  return new TypeError(
    "This stream of requests has been used. To repeat an upload, an interceptor must read it whole before the first next()",
  );
}

/** Runs a duplicate of a `once` call through the interceptors, with `answer` in place of the handler. */
export function interceptReplay(
  call: ServerCall,
  message: unknown,
  answer: () => Promise<unknown>,
): Promise<InterceptorReply> {
  const request = Object.assign(new CallRequest(call, message, () => call), { replay: true });
  const next: Next = async (passed) => {
    assertInterceptor("request", passed);
    return replyOf(call, await answer());
  };
  return runInterceptors(interceptorsOf(call), request as InterceptorRequest, next, false);
}

/**
 * Unwraps the interceptors' reply to a message or an iterable, and adopts its headers and trailers.
 *
 * @throws RpcError if the interceptors returned no reply
 */
export function resultOf(call: ServerCall, reply: InterceptorReply): unknown {
  assertInterceptor("reply", reply);
  adoptMetadata(call, reply, call.hasHandlerReplied);
  if (!reply.streaming) return reply.message;
  // An interceptor that answers without the handler takes its place.
  return call.handlerStarted ? reply.messages : flushAtFirstWait(call, reply.messages);
}

/** Key of the function that returns a request's call. Registered, so that another copy of Pipit finds it too. */
const callOf: unique symbol = Symbol.for("pipit.call.1");

/** Returns the call of a server interceptor's request, or of a copy of one. Returns undefined for any other value. */
export function interceptedCallOf(request: unknown): ServerCall | undefined {
  return (request as Partial<CallRequest> | undefined)?.[callOf]?.();
}

/** The request object that the server passes to the first interceptor of a call. */
class CallRequest {
  declare readonly signal: AbortSignal;
  declare readonly method: Method;
  declare readonly metadata: Metadata;
  declare readonly replyMetadata: Metadata;
  declare readonly user?: unknown;
  /** For `Locals.get`. An own property, so that copies of the request have it. */
  declare readonly getLocals?: CallEnvironment["getLocals"];
  declare readonly streaming: boolean;
  declare readonly message?: unknown;
  declare readonly messages?: unknown;
  declare readonly [callOf]: () => ServerCall;

  constructor(
    { method, metadata, replyMetadata, requests, user, environment }: ServerCall,
    input: unknown,
    getCall: () => ServerCall,
  ) {
    // Must come first: V8 takes three times as long to add a getter to an object that has other members.
    defineGetter.call(this, "signal", getSignal);
    this.method = method;
    this.metadata = metadata;
    this.replyMetadata = replyMetadata;
    this.streaming = requests !== undefined;
    if (this.streaming) this.messages = input;
    else this.message = input;
    this[callOf] = getCall;
    if (user !== undefined) this.user = user;
    if (environment?.getLocals !== undefined) this.getLocals = environment.getLocals;
  }
}

/**
 * The getter of `request.signal`: lazy to avoid an AbortController, and an own property so that copies have it. All
 * requests share this function, since V8 is a hundred times slower with a distinct getter per object.
 */
function getSignal(this: CallRequest): AbortSignal {
  return this[callOf]().signal;
}

/** Defines a getter on an object. The legacy `__defineGetter__` is twice as fast as `Object.defineProperty`. */
const { __defineGetter__: defineGetter } = Object.prototype as unknown as {
  __defineGetter__(this: object, name: string, get: (this: CallRequest) => AbortSignal): void;
};

function callInContext(call: ServerCall, request: InterceptorRequest): Promise<InterceptorReply> {
  return runInContext(call.context, () => callHandler(call, request));
}

/** Calls the method's handler at the end of the interceptor chain, as the last interceptor's `next`. */
function callHandler(call: ServerCall, request: InterceptorRequest): Promise<InterceptorReply> {
  try {
    assertInterceptor("request", request);
    if (request.metadata !== call.metadata) call.metadata = request.metadata;
    call.captureScope();
    if (call.requests !== undefined) call.startReader();
    const result = call.callHandler(request.streaming ? request.messages : request.message);
    if (!isThenable(result)) return Promise.resolve(replyOf(call, result));
    const pending = Promise.resolve(result);
    flushIfPending(call, pending);
    return pending.then((given) => replyOf(call, given));
  } catch (error) {
    return Promise.reject(error);
  }
}

/** Wraps a handler's result as the reply for the interceptors. */
function replyOf(call: ServerCall, given: unknown): InterceptorReply {
  const { replyMetadata: metadata, trailers } = call;
  call.hasHandlerReplied = true;
  if (!streamsOutput(call.method)) {
    if (call.requests !== undefined) call.endReader();
    return { streaming: false, message: given, metadata, trailers };
  }
  const { iterator } = new HandlerStream(call, given);
  const messages = new ScopedItems(() => iterator, undefined, { isSingleUse: true });
  return { streaming: true, messages, metadata, trailers };
}
