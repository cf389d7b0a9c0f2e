import type { Call } from "./call.ts";

/**
 * Waits for the promise of a user-supplied hook, such as the reply store, while no handler is running. The hook gets
 * no abort signal and may never settle, so the call's concurrency slot is released as soon as the call ends.
 * `onValue` or `onError` still runs if the promise settles after that.
 */
export function awaitHook<T>(
  call: Call,
  pending: PromiseLike<T>,
  onValue: (value: T) => void,
  onError: (error: unknown) => void,
): void {
  if (call.open) {
    call.watch();
    call.whenEnded = () => releaseEarly(call);
  } else releaseEarly(call);
  Promise.resolve(pending).then(
    (value) => {
      call.whenEnded = undefined;
      onValue(value);
    },
    (error: unknown) => {
      call.whenEnded = undefined;
      onError(error);
    },
  );
}

function releaseEarly(call: Call): void {
  call.core.release(call);
  call.releasedEarly = true;
}
