import { type InterceptorReply, RpcError, streamsOutput } from "@pipit/core";
import { contextEnabled, isThenable, orEmptyStruct, runInContext, type Validator } from "@pipit/core/internal";
import { decodeAndCharge, mustWaitToDecode, waitToDecode } from "./call/decoded-requests.ts";
import { endStream, endWithReply, endWith } from "./call/end-call.ts";
import { hasInterceptors, intercept, resultOf } from "./call/interceptor-chain.ts";
import { ReplyPump } from "./call/reply-pump.ts";
import { beginHandler } from "./call/claimed-call.ts";
import { asUnhandled } from "./call/handler-error.ts";
import { type OnceEnd, type OnceHost, runOnce } from "./once/run-once.ts";
import { ValidatedRequests, validateRequest, type ValidRequest } from "./call/validate-request.ts";
import type { Call } from "./call/call.ts";

/**
 * Runs an admitted call to its end. If the handler returns a plain value, the reply is written synchronously, without a
 * promise, timer or AbortController. Otherwise the call is subscribed to cancellation and its deadline.
 */
export function runCall(call: Call, host: OnceHost): void {
  if (call.open && mustWaitToDecode(call.incoming)) runWhenMemoryIsFree(call, host);
  else runNow(call, host);
}

function runWhenMemoryIsFree(call: Call, host: OnceHost): void {
  waitToDecode(call, () => runNow(call, host));
}

function runNow(call: Call, host: OnceHost): void {
  if (!call.open) call.core.release(call);
  else if (!call.entry.isPlain && call.method.idempotency === "once" && call.method.kind === "unary")
    runOnceCall(call, host);
  else runHandler(call, undefined);
}

/**
 * Decodes and validates a call's request, then runs its interceptors and handler.
 * @param once for `once` calls: stores the reply before it is sent
 * @param takeRequest for `once` calls, whose request is decoded already
 */
function runHandler(call: Call, once: OnceEnd | undefined, takeRequest?: () => unknown): void {
  let input: unknown;
  try {
    input = takeRequest === undefined ? (call.requests ?? decodeAndCharge(call.incoming)) : takeRequest();
  } catch (error) {
    return rejectRequest(call, once, error);
  }
  const validator = call.entry.validators?.request;
  if (validator === undefined) runWithInput(call, once, input);
  else if (call.requests === undefined) validateAndRun(call, once, validator, input);
  else runWithInput(call, once, new ValidatedRequests(call, validator, call.requests));
}

function validateAndRun(call: Call, once: OnceEnd | undefined, validator: Validator, request: unknown): void {
  let valid: ValidRequest | Promise<ValidRequest>;
  try {
    valid = validateRequest(call, validator, request);
  } catch (error) {
    return rejectRequest(call, once, error);
  }
  if (!(valid instanceof Promise)) return runWithInput(call, once, valid.value);
  // A temporary error, so that a `once` call releases its key and a retry can run.
  const abandon = (): void =>
    rejectRequest(
      call,
      once,
      new RpcError("unavailable", "The call was cancelled or timed out while its request was being validated"),
    );
  call.watch();
  valid.then(
    ({ value }) => (call.open ? runWithInput(call, once, value) : abandon()),
    (error: unknown) => (call.open ? rejectRequest(call, once, error) : abandon()),
  );
}

/** Ends a call before any interceptor or handler has run. */
function rejectRequest(call: Call, once: OnceEnd | undefined, error: unknown): void {
  endWithError(call, once, asUnhandled(call.core.judge(call, error)));
}

function runWithInput(call: Call, once: OnceEnd | undefined, input: unknown): void {
  const isIntercepted = hasInterceptors(call);
  let result: unknown;
  try {
    if (!call.entry.isPlain) acceptStream(call);
    result = contextEnabled() ? invokeInContext(call, input) : invoke(call, input);
  } catch (error) {
    return finishWithError(call, once, error);
  }
  if (isIntercepted) finishIntercepted(call, once, result as Promise<InterceptorReply>);
  else if (isThenable(result)) finishLater(call, once, result);
  else if (!call.entry.isPlain && streamsOutput(call.method)) pump(call, result);
  else finish(call, once, result);
}

/** Accepts a streaming call, and subscribes it to cancellation. */
function acceptStream(call: Call): void {
  if (call.requests === undefined && !streamsOutput(call.method)) return;
  call.watch();
  call.incoming.accept();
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

/** Ends the call with the handler's single reply. */
function finish(call: Call, once: OnceEnd | undefined, result: unknown): void {
  const value = orEmptyStruct(result, call.method.response);
  // A returned error must not be sent as the reply, which would work if the reply type has a `message` field.
  if (value instanceof Error && call.method.kind !== "oneway") finishWithError(call, once, returnedError(value));
  else if (once !== undefined) once.reply(value);
  else endWithReply(call, value);
}

function returnedError(error: Error): TypeError {
  return new TypeError(`A handler returned an error, which must be thrown: ${error.message}`, { cause: error });
}

/** Ends the call after its handler threw or rejected. */
function finishWithError(call: Call, once: OnceEnd | undefined, thrown: unknown): void {
  endWithError(call, once, call.core.judge(call, thrown), thrown);
}

function endWithError(call: Call, once: OnceEnd | undefined, error: RpcError, thrown?: unknown): void {
  if (once !== undefined) once.fail(error, thrown);
  else endWith(call, error);
}

function invoke(call: Call, input: unknown): unknown {
  if (hasInterceptors(call)) return intercept(call, input);
  if (call.claimed !== undefined) beginHandler(call.claimed);
  return call.entry.handler(input, call);
}

function pump(call: Call, items: unknown): void {
  // Clients keep health watches and reflection streams open while they make other calls, which must not wait for them.
  if (call.entry.builtIn !== undefined) call.core.releaseSlot(call);
  try {
    new ReplyPump(call, items, {
      onDone: () => endStream(call),
      onError: (error) => finishWithError(call, undefined, error),
    }).start();
  } catch (error) {
    finishWithError(call, undefined, error);
  }
}
