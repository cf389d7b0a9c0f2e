// Tested in test/integration/server/subscriptions.test.ts.
import type { Clock } from "@pipit/core";

/** How often a wait reads the wall clock, in milliseconds. Timers do not notice a step of NTP or a suspended machine. */
const wallClockCheckMs = 30_000;

/**
 * Calls `fn` once at `timeMs`, in milliseconds since 1970, or synchronously if that time has passed. A wall clock that
 * jumps forward shortens the wait, but one that jumps back does not prolong it. Returns a function that cancels the wait.
 */
export function atWallClockTime(clock: Clock, timeMs: number, fn: () => void): () => void {
  let stopTimer: (() => void) | undefined;
  function wait(maxMs: number): void {
    const remainingMs = Math.min(maxMs, timeMs - Date.now());
    if (remainingMs <= 0) return fn();
    const delayMs = Math.min(remainingMs, wallClockCheckMs);
    stopTimer = clock.after(delayMs, () => wait(remainingMs - delayMs), { background: true });
  }
  wait(Number.POSITIVE_INFINITY);
  return () => stopTimer?.();
}

/** Whether the wall clock has reached `timeMs`, in milliseconds since 1970. */
export function hasPassed(timeMs: number): boolean {
  return timeMs <= Date.now();
}
