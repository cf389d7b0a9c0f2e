import { isError } from "./is-error.ts";
import { messageOf } from "./rpc-error.ts";
import { printWarning } from "../system/system-runtime.ts";
import { isThenable } from "../support/iteration.ts";

/*
 * Helpers for calling user-supplied functions. Such a function may throw any value, and may return a promise where
 * none is expected. Neither may become an uncaught exception or an unhandled rejection.
 */

/** Calls a listener whose result is not needed. If it throws or rejects, the error becomes a process warning. */
export function callListener(listener: () => unknown): void {
  try {
    const result = listener();
    if (isThenable(result)) Promise.resolve(result).catch(emitWarning);
  } catch (error) {
    emitWarning(error);
  }
}

/**
 * Returns the result of a function that must be synchronous.
 *
 * @param name the function's name, for the error message
 * @throws TypeError if the result is a promise. The promise is marked as handled.
 */
export function syncResult<T>(name: string, result: T): T {
  if (!isThenable(result)) return result;
  ignoreRejection(result);
  throw new TypeError(`${name} returned a promise, but must be synchronous`);
}

/** Marks a promise that nobody will await as handled. Does nothing for other values. */
export function ignoreRejection(result: unknown): void {
  if (isThenable(result)) Promise.resolve(result).catch(() => undefined);
}

/** Emits any thrown value as a process warning. */
export function emitWarning(thrown: unknown): void {
  try {
    printWarning(isPrintableError(thrown) ? thrown : messageOf(thrown));
  } catch {
    // Node refuses the errors of other realms, which under Jest are all that a program creates.
    printWarning(messageOf(thrown));
  }
}

/** Whether `thrown` is an Error whose properties can be read. Node prints warnings later, outside any try block. */
export function isPrintableError(thrown: unknown): thrown is Error {
  try {
    if (!isError(thrown)) return false;
    const { name, message, stack, code, detail } = thrown as Error & { code?: unknown; detail?: unknown };
    [thrown, name, message, stack, code, detail].join(); // throws unless all of them convert to strings
    return true;
  } catch {
    return false;
  }
}
