import { eventLoop } from "@pipit/core/internal";

/** This package's only use of the real event loop. It reads no clock, and only waits for pending microtasks. */

// The real functions, so that a simulation also runs when a test framework's fake timers replace the globals.
const { nextTick, setImmediate } = eventLoop;

/** Calls `fn` in a new event loop turn, after all pending microtasks and `soon` callbacks. */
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
