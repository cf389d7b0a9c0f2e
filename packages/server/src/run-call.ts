import {
  contextEnabled,
  type InterceptorReply,
  isThenable,
  type Method,
  type RpcError,
  runInContext,
  streamsOutput,
} from "@pipit/protocol";
import { endStream, endWithReply, endWith } from "./call/end-call.ts";
import { intercept, resultOf } from "./call/interceptor-chain.ts";
import { ReplyPump } from "./call/reply-pump.ts";
import { beginHandler } from "./call/claimed-call.ts";
import { unrun } from "./call/handler-error.ts";
import { type OnceEnd, type OnceHost, runOnce } from "./once/run-once.ts";
import type { Call } from "./call/call.ts";

/**
 * Runs an admitted call to its end. If the handler returns a plain value, the reply is written before this returns, without a promise,
 * timer or AbortController. Otherwise the call is watched for cancellation and its deadline.
 */
export function runCall(call: Call, host: OnceHost): void {
  if (!call.open) call.core.release(call);
  else if (!call.entry.isPlain && call.method.idempotency === "once" && call.method.kind === "unary")
    runOnceCall(call, host);
  else runHandler(call, undefined);
}

/**
 * @param once for `once` calls: stores the reply before it is sent
 * @param takeRequest for `once` calls, whose request is decoded already
 */
function runHandler(call: Call, once: OnceEnd | undefined, takeRequest?: () => unknown): void {
  const isIntercepted = call.core.interceptors.length > 0;
  let hasInput = false;
  let result: unknown;
  try {
    const input = call.entry.isPlain ? call.incoming.decodeRequest() : (takeRequest ?? takeInput)(call);
    hasInput = true;
    result = contextEnabled() ? invokeInContext(call, input) : invoke(call, input);
  } catch (error) {
    if (hasInput) finishWithError(call, once, error);
    else endWithError(call, once, unrun(call.core.judge(call, error)));
    return;
  }
  if (isIntercepted) finishIntercepted(call, once, result as Promise<InterceptorReply>);
  else if (isThenable(result)) finishLater(call, once, result);
  else if (!call.entry.isPlain && streamsOutput(call.method)) pump(call, result);
  else finish(call, once, result);
}

/** The one request, or the stream of requests. From here on, a call with any stream is watched for cancellation. */
function takeInput(call: Call): unknown {
  const input = call.requests ?? call.incoming.decodeRequest();
  if (call.requests !== undefined || streamsOutput(call.method)) {
    call.watch();
    call.incoming.accept();
  }
  return input;
}

function runOnceCall(call: Call, host: OnceHost): void {
  runOnce(call, host, (once, takeRequest) => runHandler(call, once, takeRequest));
}

function invokeInContext(call: Call, input: unknown): unknown {
  return runInContext(call, () => invoke(call, input));
}

function finishLater(call: Call, once: OnceEnd | undefined, result: PromiseLike<unknown>): void {
  call.watch();
  Promise.resolve(result).then(
    (value) => finishWithResult(call, once, value),
    (error: unknown) => finishWithError(call, once, error),
  );
}

function finishIntercepted(call: Call, once: OnceEnd | undefined, reply: Promise<InterceptorReply>): void {
  call.watch();
  reply.then(
    (given) => {
      let result: unknown;
      try {
        result = resultOf(call, given);
      } catch (error) {
        return finishWithError(call, once, error);
      }
      finishWithResult(call, once, result);
    },
    (error: unknown) => finishWithError(call, once, error),
  );
}

function finishWithResult(call: Call, once: OnceEnd | undefined, result: unknown): void {
  if (streamsOutput(call.method)) pump(call, result);
  else finish(call, once, result);
}

/** The handler returned its one reply. */
function finish(call: Call, once: OnceEnd | undefined, value: unknown): void {
  // A returned error must not be encoded as the reply, which would succeed if the reply's type has fields such as `message`.
  if (value instanceof Error && call.method.kind !== "oneway") finishWithError(call, once, returnedError(value));
  else if (once !== undefined) once.reply(value);
  else endWithReply(call, value);
}

function returnedError(error: Error): TypeError {
  return new TypeError(`A handler returned an error, which must be thrown: ${error.message}`, { cause: error });
}

/** The handler threw or rejected. */
function finishWithError(call: Call, once: OnceEnd | undefined, thrown: unknown): void {
  endWithError(call, once, call.core.judge(call, thrown), thrown);
}

function endWithError(call: Call, once: OnceEnd | undefined, error: RpcError, thrown?: unknown): void {
  if (once !== undefined) once.fail(error, thrown);
  else endWith(call, error);
}

function invoke(call: Call, input: unknown): unknown {
  const { interceptors } = call.core;
  if (interceptors.length > 0) return intercept(interceptors, call, input);
  if (call.claimed !== undefined) beginHandler(call.claimed);
  return call.entry.handler(input, call);
}

function pump(call: Call, items: unknown): void {
  try {
    new ReplyPump(call, items, {
      onDone: () => endStream(call),
      onError: (error) => finishWithError(call, undefined, error),
    }).start();
  } catch (error) {
    finishWithError(call, undefined, error);
  }
}

/** `helloworld.Greeter/sayHello`. */
export function methodPath(method: Method): string {
  return `${method.service}/${method.name}`;
}
