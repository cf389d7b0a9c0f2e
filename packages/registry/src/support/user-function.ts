import type { Clock } from "../system/clock.ts";
import { boundHere } from "./bound-here.ts";
import { messageOf } from "./message-of.ts";

/** Time limit of {@link callWithTimeout}, in milliseconds. */
const timeoutMs = 10_000;

/**
 * Wraps a listener option. It runs in the current async context. If it throws or rejects, the error becomes a process
 * warning, and the registry continues.
 */
export function listenerHere<E>(listen: ((event: E) => unknown) | undefined): ((event: E) => void) | undefined {
  if (listen === undefined) return undefined;
  const bound = boundHere(listen);
  return (event) => {
    try {
      const result = bound(event);
      if (result !== undefined) Promise.resolve(result).catch(warn);
    } catch (error) {
      warn(error);
    }
  };
}

/** Calls a user-supplied function. Rejects if it throws, rejects or does not settle in time, so it can be retried. */
export function callWithTimeout<T>(name: string, call: () => T | PromiseLike<T>, clock: Clock): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = clock.after(timeoutMs, () => reject(new Error(`${name} timed out after ${timeoutMs} ms`)));
    const fail = (cause: unknown): void =>
      reject(isPrintableError(cause) ? cause : new Error(messageOf(cause), { cause }));
    (async () => call())().then(resolve, fail).finally(cancel);
  });
}

/**
 * Returns the result of a function that must be synchronous.
 *
 * @throws TypeError if the result is a promise. The promise is marked as handled.
 */
export function syncResult<T>(name: string, result: T): T {
  if (typeof (result as { readonly then?: unknown } | null | undefined)?.then !== "function") return result;
  Promise.resolve(result).catch(() => undefined);
  throw new TypeError(`${name} returned a promise, but must be synchronous`);
}

function warn(error: unknown): void {
  process.emitWarning(isPrintableError(error) ? error : messageOf(error));
}

/** Whether `thrown` is an Error whose properties can be read. Node prints warnings later, outside any try block. */
function isPrintableError(thrown: unknown): thrown is Error {
  try {
    if (!(thrown instanceof Error)) return false;
    const { name, message, stack, code, detail } = thrown as Error & { code?: unknown; detail?: unknown };
    [thrown, name, message, stack, code, detail].join(); // throws unless all of them convert to strings
    return true;
  } catch {
    return false;
  }
}
