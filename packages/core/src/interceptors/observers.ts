import { isThenable } from "../support/iteration.ts";
import { emitWarning } from "../support/user-function.ts";
import { messageOf } from "../errors/rpc-error.ts";
import type { ClientCallWatch, ObservedCall, Observer, ServerCallWatch } from "./observer.ts";
import type { Context } from "../contract/context.ts";
import { processWide } from "./process-wide.ts";

/** The observers of one client or server: its own, and those of the process. */
export class Observers {
  readonly #own: Observer | undefined;
  readonly #shared = processWide();
  /** `#shared.observers` when {@link #all} was made. */
  #seen: readonly Observer[] | undefined = undefined;
  #all: Observer | undefined = undefined;

  constructor(own: Observer | undefined) {
    this.#own = own;
  }

  /** One observer for all of them; undefined if there is none, as for most clients and servers. */
  get current(): Observer | undefined {
    const { observers } = this.#shared;
    if (observers !== this.#seen) {
      this.#seen = observers;
      this.#all = together(this.#own === undefined ? observers : [this.#own, ...observers]);
    }
    return this.#all;
  }
}

/** Asks the observer for a watch. */
export function watchClientCall(observer: Observer, call: ObservedCall): ClientCallWatch | undefined {
  try {
    return checked(observer.clientCall?.(call));
  } catch (error) {
    return warn(error);
  }
}

/** Asks the observer for a watch. */
export function watchServerCall(observer: Observer, call: Context): ServerCallWatch | undefined {
  try {
    return checked(observer.serverCall?.(call));
  } catch (error) {
    return warn(error);
  }
}

/** Refuses the promise of an async function, which would watch nothing. */
function checked<T extends object>(watch: T | undefined): T | undefined {
  if (!isThenable(watch)) return watch;
  warnIfRejected(watch);
  throw new TypeError("An observer returned a promise of a watch: clientCall and serverCall cannot be async");
}

/**
 * Runs a function of a call as its watch wants it. It runs once and its result counts, whatever `run` does: an observer's mistake must not disturb the
 * call, and still less end the process.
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

/** Takes what a function of the user returned that need not return anything. If that is a promise, its rejection becomes a warning, as an error would. */
export function warnIfRejected(returned: unknown): void {
  if (isThenable(returned)) Promise.resolve(returned).catch(warn);
}

/** Tells a watch, if there is one, that its call has ended. */
export function tellWatchEnd<C, E>(
  watch: { onEnd?(call: C, outcome: E): void } | undefined,
  call: C,
  outcome: E,
): void {
  try {
    warnIfRejected(watch?.onEnd?.(call, outcome));
  } catch (error) {
    warn(error);
  }
}

/** Most different warnings of {@link warn}. */
const maxWarnings = 100;
const warnings = new Set<string>();

/**
 * An observer's mistake must not disturb the call that it watches. It becomes a warning of the process, once: an observer that fails does so for each call,
 * and to write thousands of warnings a second would keep the process from its work.
 */
export function warn(error: unknown): undefined {
  const text = messageOf(error);
  if (warnings.has(text) || warnings.size >= maxWarnings) return;
  warnings.add(text);
  emitWarning(error);
}

function together(observers: readonly Observer[]): Observer | undefined {
  if (observers.length < 2) return observers[0];
  return {
    clientCall(call) {
      const watches = observers.flatMap((observer) => watchClientCall(observer, call) ?? []);
      if (watches.length < 2) return watches[0];
      return {
        traceparent: watches.find(({ traceparent }) => traceparent !== undefined)?.traceparent,
        metadata: Object.assign({}, ...watches.map(({ metadata }) => metadata)) as Record<string, string>,
        onEnd: (ended, error) => tellAll(watches, (watch) => watch.onEnd?.(ended, error)),
      };
    },
    serverCall(call) {
      const watches = observers.flatMap((observer) => watchServerCall(observer, call) ?? []);
      if (watches.length < 2) return watches[0];
      return {
        run: (fn) =>
          watches.reduceRight(
            (inner, watch) => (watch.run === undefined ? inner : () => runWatched(watch, inner)),
            fn,
          )(),
        onError: (error, id) => tellAll(watches, (watch) => watch.onError?.(error, id)),
        onEnd: (ended, code) => tellAll(watches, (watch) => watch.onEnd?.(ended, code)),
      };
    },
  };
}

function tellAll<T>(watches: readonly T[], tell: (watch: T) => unknown): void {
  for (const watch of watches) {
    try {
      warnIfRejected(tell(watch));
    } catch (error) {
      warn(error);
    }
  }
}
