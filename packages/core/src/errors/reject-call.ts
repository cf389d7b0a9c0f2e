import { isRpcError } from "./rpc-error.ts";

/**
 * Returns a promise that rejects with `failure`. If that is the error of a call, its stack is replaced by one that shows where the program awaits the
 * call, not the lines of this library that received the reply.
 *
 * V8 finds the awaiting functions through the promises that wait for this one. So resolve the caller's promise with the returned one at once: the
 * stack is taken two microtasks later, when the two are linked. Successful calls pay nothing.
 */
export function rejectCall(failure: unknown): Promise<never> {
  return isRpcError(failure) && failure.record !== undefined ? rejectTraced(failure) : Promise.reject(failure);
}

async function rejectTraced(failure: Error): Promise<never> {
  await Promise.resolve();
  await Promise.resolve();
  // Older browsers lack this V8 extension.
  (Error as { captureStackTrace?(error: Error, above: unknown): void }).captureStackTrace?.(failure, rejectTraced);
  throw failure;
}
