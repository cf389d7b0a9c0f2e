import { eventLoop } from "@pipit/core/internal";

/**
 * The only file of this package that uses the real event loop. It reads no time: it only waits until everything that the current turn
 * started has settled.
 */

// The real ones, so that a simulation also runs under the fake timers of a test tool, which replace the globals.
const { nextTick, setImmediate } = eventLoop;

/** Calls `fn` in a turn of its own, after all promise continuations and `soon` callbacks that are due. */
export function nextTurn(fn: () => void): void {
  setImmediate(fn);
}

/** Calls `fn` at the end of the current turn. */
export function endOfTurn(fn: () => void): void {
  nextTick(fn);
}

/** Resolves once the current turn is over: all promise continuations and `soon` callbacks that are due have run. */
export function endOfPendingWork(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
