import type { ServerCall } from "./server-call.ts";

/**
 * Waits for the promise of a user-supplied hook, such as `identify` or the reply store, while no handler is running.
 *
 * A pending hook keeps the call's concurrency slot after the call has ended, or a client could start any number of
 * lookups by cancelling calls. It keeps it only for `hookGraceMs`, or hooks that hung during an outage would block the
 * server after it. `onValue` or `onError` still runs if the promise settles later.
 *
 * @param graceMs replaces `hookGraceMs`; with 0 the slot is released as soon as the call ends
 */
export function awaitHook<T>(
  call: ServerCall,
  pending: PromiseLike<T>,
  onValue: (value: T) => void,
  onError: (error: unknown) => void,
  graceMs: number = call.core.hookGraceMs,
): void {
  const { core } = call;
  let stopTimer: (() => void) | undefined;
  const startTimer = (): void => {
    if (graceMs === 0) call.release();
    else stopTimer = core.clock.after(graceMs, () => call.release(), { background: true });
  };
  const settle = (): void => {
    call.whenEnded(undefined);
    stopTimer?.();
  };
  call.watch();
  if (call.open) call.whenEnded(startTimer);
  else startTimer();
  Promise.resolve(pending).then(
    (value) => (settle(), onValue(value)),
    (error: unknown) => (settle(), onError(error)),
  );
}
