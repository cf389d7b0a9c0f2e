import type { Call } from "../state/call.ts";

/*
 * A deadline is computed from the cached start time of the event loop turn, which is too early after a long
 * computation. The turn's length is known once it has ended, and the deadline is then extended by it.
 */

/** Milliseconds by which the call's deadline may be too early, because it was computed from a stale cached time. */
export function deadlineErrorMs({ rare, started }: Call): number {
  return rare?.extended === true ? 0 : started.lateMs;
}

/** Extends a deadline that fired early because the call's cached start time was outdated. Returns whether it did. */
export function extendDeadline(call: Call): boolean {
  const ms = deadlineErrorMs(call);
  if (ms === 0) return false;
  call.useRare().extended = true;
  call.deadlineMs += ms;
  call.core.wheel.add(call);
  return true;
}
