import { eventLoop } from "@pipit/core/internal";

/** The simulation's only access to the real event loop. It reads no clock, and only waits for pending microtasks. */

// The real functions, so that a simulation also runs when a test framework's fake timers replace the globals.
const { nextTick, setImmediate } = eventLoop;

/** Calls `fn` in a new event loop turn, after all pending microtasks and `soon` callbacks. */
export function nextTurn(fn: () => void): void {
  setImmediate(fn);
}

/** Calls `fn` right after the current event loop callback, like `process.nextTick`. */
export function endOfTurn(fn: () => void): void {
  nextTick(fn);
}

/** Resolves in the next event loop iteration, after all due promise continuations and `soon` callbacks have run. */
export function endOfPendingWork(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
