import type { AsyncScope, Observer, ServerCallWatch } from "@pipit/core";
import { runWatched, tellWatchEnd, warn, warnIfRejected, watchServerCall } from "@pipit/core/internal";
import type { Call } from "./call.ts";

/** A call has arrived: asks the observer for a watch, and goes on with `next`. From there on, the functions of the call run as the watch wants it. */
export function beginWatch(call: Call, observer: Observer, next: () => void): void {
  const watch = watchServerCall(observer, call);
  call.observed = watch;
  if (watch?.run === undefined) return next();
  call.scope = new WatchedScope(call.scope, watch);
  runWatched(watch, next);
}

/** The call has ended for its caller. A handler that was cancelled may still run, and perhaps never end. */
export function endWatch(call: Call): void {
  const watch = call.observed;
  call.observed = undefined;
  tellWatchEnd(watch, call, call.failedWith);
}

/** A handler failed, and only the id is sent to the caller. */
export function tellWatch(call: Call, error: unknown, id: string): void {
  try {
    warnIfRejected(call.observed?.onError?.(error, id));
  } catch (thrown) {
    warn(thrown);
  }
}

/** The async context of a call, and in it the one that its observer gives. */
class WatchedScope implements AsyncScope {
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
