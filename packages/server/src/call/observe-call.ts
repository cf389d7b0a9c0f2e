import type { AsyncScope, Observer, ServerCallWatch } from "@pipit/core";
import { runWatched, tellWatchEnd, warn, warnIfRejected, watchServerCall } from "@pipit/core/internal";
import type { Call } from "./call.ts";

/**
 * Notifies the observer of a new call, then calls `next`. The call's functions then run in the observer's `run` hook.
 */
export function beginObserving(call: Call, observer: Observer, next: () => void): void {
  const watch = watchServerCall(observer, call);
  call.observed = watch;
  if (watch?.run === undefined) return next();
  call.scope = new ObservedScope(call.scope, watch);
  runWatched(watch, next);
}

/** Notifies the observer that the call has ended for its caller. A cancelled handler may still be running. */
export function endObserving(call: Call): void {
  const watch = call.observed;
  call.observed = undefined;
  tellWatchEnd(watch, call, call.failedWith);
}

/** Reports a handler's unexpected error to the observer. The caller gets only the id. */
export function reportToObserver(call: Call, error: unknown, id: string): void {
  try {
    warnIfRejected(call.observed?.onError?.(error, id));
  } catch (thrown) {
    warn(thrown);
  }
}

/** The async context of a call, wrapped in the observer's `run` hook. */
class ObservedScope implements AsyncScope {
  readonly #scope: AsyncScope;
  readonly #watch: ServerCallWatch;

  constructor(scope: AsyncScope, watch: ServerCallWatch) {
    this.#scope = scope;
    this.#watch = watch;
  }

  runInAsyncScope<This, Result>(
    fn: (this: This, ...args: never[]) => Result,
    thisArg?: This,
    ...args: unknown[]
  ): Result {
    const run = (): Result => fn.apply(thisArg as This, args as never[]);
    return this.#scope.runInAsyncScope(() => runWatched(this.#watch, run));
  }
}
