import { isRpcError } from "./rpc-error.ts";

/**
 * Returns a promise that rejects with `failure`. The stack of a call's error is replaced with the code that awaits the
 * call, instead of the library code that received the reply.
 *
 * V8 finds that code through the promise chain. So resolve the caller's promise with the result at once: the stack is
 * captured two microtasks later, when the two promises are linked. Successful calls pay nothing.
 */
export function rejectCall(failure: unknown): Promise<never> {
  return isRpcError(failure) && failure.record !== undefined ? rejectTraced(failure) : Promise.reject(failure);
}

async function rejectTraced(failure: Error): Promise<never> {
  await Promise.resolve();
  await Promise.resolve();
  // This V8 extension is no standard, so a runtime may lack it.
  (Error as { captureStackTrace?(error: Error, above: unknown): void }).captureStackTrace?.(failure, rejectTraced);
  throw failure;
}
