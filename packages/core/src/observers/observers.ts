// Tested in test/integration/client-and-server/observers.test.ts.
import { isThenable } from "../support/iteration.ts";
import { emitWarning } from "../errors/user-function.ts";
import { messageOf } from "../errors/rpc-error.ts";
import type { ClientCallWatch, ObservedCall, Observer, ServerCallWatch } from "./observer.ts";
import type { Context } from "../contract/context.ts";
import { processWide } from "./process-wide.ts";

/** Combines several observers into one, with the hooks of either a client or a server. */
type Combine = (observers: readonly Observer[]) => Observer;

/** The observers of one client or server: its own, and those of the process. */
export class Observers {
  readonly #combine: Combine;
  readonly #own: readonly Observer[];
  readonly #shared = processWide();
  /** The list of process-wide observers that the combined observer was built from, to detect when it changes. */
  #seen: readonly Observer[] | undefined = undefined;
  #all: Observer | undefined = undefined;

  constructor(combine: Combine, ...own: readonly (Observer | undefined)[]) {
    this.#combine = combine;
    this.#own = own.filter((observer) => observer !== undefined);
  }

  /** All observers combined into one; undefined if there are none. */
  get current(): Observer | undefined {
    const { observers } = this.#shared;
    if (observers !== this.#seen) {
      this.#seen = observers;
      const all = [...this.#own, ...observers];
      this.#all = all.length < 2 ? all[0] : this.#combine(all);
    }
    return this.#all;
  }
}

/** Gets the observer's hooks for a client call. An error becomes a warning. */
export function watchClientCall(observer: Observer, call: ObservedCall): ClientCallWatch | undefined {
  try {
    return checked(observer.clientCall?.(call));
  } catch (error) {
    return warn(error);
  }
}

/** Gets the observer's hooks for a server call. An error becomes a warning. */
export function watchServerCall(observer: Observer, call: Context): ServerCallWatch | undefined {
  try {
    return checked(observer.serverCall?.(call));
  } catch (error) {
    return warn(error);
  }
}

/** Returns the hooks that an observer gave for a call. Throws a TypeError for a promise: observers cannot be async. */
function checked<T extends object>(watch: T | undefined): T | undefined {
  if (!isThenable(watch)) return watch;
  warnIfRejected(watch);
  throw new TypeError("An observer returned a promise: clientCall and serverCall cannot be async");
}

/**
 * Runs `fn` inside the observer's `run` hook. `fn` runs exactly once and its result is returned even if the hook
 * misbehaves, since an observer's bug must not affect the call.
 */
export function runWatched<T>(watch: ServerCallWatch, fn: () => T): T {
  let end: "value" | "error" | undefined;
  let result: unknown;
  const step = (): T => {
    if (end === undefined) {
      try {
        result = fn();
        end = "value";
      } catch (error) {
        result = error;
        end = "error";
      }
    }
    if (end === "error") throw result;
    return result as T;
  };
  try {
    const given = watch.run?.(step);
    if (given !== result) warnIfRejected(given);
  } catch (error) {
    if (end !== "error") warn(error);
  }
  return step();
}

/** If a user function returned a promise, turns its rejection into a warning. */
export function warnIfRejected(returned: unknown): void {
  if (isThenable(returned)) Promise.resolve(returned).catch(warn);
}

/** Calls an observer's `onEnd` hook, if there is one. */
export function tellWatchEnd<C, E extends unknown[]>(
  watch: { onEnd?(call: C, ...outcome: E): void } | undefined,
  call: C,
  ...outcome: E
): void {
  try {
    warnIfRejected(watch?.onEnd?.(call, ...outcome));
  } catch (error) {
    warn(error);
  }
}

/** Maximum number of distinct observer errors that {@link warn} emits as process warnings. */
const maxWarnings = 100;
const warnings = new Set<string>();

/**
 * Emits an observer's error as a process warning, once per message. A broken observer fails on every call, and
 * thousands of warnings a second would overload the process.
 */
export function warn(error: unknown): undefined {
  const text = messageOf(error);
  if (warnings.has(text) || warnings.size >= maxWarnings) return;
  warnings.add(text);
  emitWarning(error);
}

/** Combines the client hooks of several observers. */
export function combineForClient(observers: readonly Observer[]): Observer {
  return {
    clientCall(call) {
      const watches = observers.flatMap((observer) => watchClientCall(observer, call) ?? []);
      if (watches.length < 2) return watches[0];
      return {
        traceparent: watches.find(({ traceparent }) => traceparent !== undefined)?.traceparent,
        metadata: Object.assign({}, ...watches.map(({ metadata }) => metadata)) as Record<string, string>,
        onEnd: (ended, error) => notifyAll(watches, (watch) => watch.onEnd?.(ended, error)),
      };
    },
  };
}

/** Combines the server hooks of several observers. */
export function combineForServer(observers: readonly Observer[]): Observer {
  return {
    unknownMethod: (call) => notifyAll(observers, (observer) => observer.unknownMethod?.(call)),
    serverCall(call) {
      const watches = observers.flatMap((observer) => watchServerCall(observer, call) ?? []);
      if (watches.length < 2) return watches[0];
      return {
        run: (fn) =>
          watches.reduceRight(
            (inner, watch) => (watch.run === undefined ? inner : () => runWatched(watch, inner)),
            fn,
          )(),
        onError: (error, id) => notifyAll(watches, (watch) => watch.onError?.(error, id)),
        onEnd: (ended, code, error) => notifyAll(watches, (watch) => watch.onEnd?.(ended, code, error)),
      };
    },
  };
}

function notifyAll<T>(watches: readonly T[], notify: (watch: T) => unknown): void {
  for (const watch of watches) {
    try {
      warnIfRejected(notify(watch));
    } catch (error) {
      warn(error);
    }
  }
}
