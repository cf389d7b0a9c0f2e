import { callListener, isPrintableError, messageOf, startPeerTimeout } from "@pipit/core/internal";
import type { Clock } from "../system/clock.ts";
import { bindContext } from "./bind-context.ts";

/** Time limit of {@link callWithTimeout}, in milliseconds. */
const timeoutMs = 10_000;

/**
 * Wraps a listener option. It runs in the current async context. If it throws or rejects, the error becomes a process
 * warning, and the registry continues.
 */
export function guardListener<E>(listen: ((event: E) => unknown) | undefined): ((event: E) => void) | undefined {
  if (listen === undefined) return undefined;
  const bound = bindContext(listen);
  return (event) => callListener(() => bound(event));
}

/** Calls a user-supplied function. Rejects if it throws, rejects or does not settle in time, so it can be retried. */
export function callWithTimeout<T>(name: string, call: () => T | PromiseLike<T>, clock: Clock): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = startPeerTimeout(clock, timeoutMs, () =>
      reject(new Error(`${name} timed out after ${timeoutMs} ms`)),
    );
    const fail = (cause: unknown): void =>
      reject(isPrintableError(cause) ? cause : new Error(messageOf(cause), { cause }));
    (async () => call())().then(resolve, fail).finally(cancel);
  });
}
