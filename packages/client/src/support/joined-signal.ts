import { type SignalListener, signals } from "./signal-hub.ts";

/** The signals that Pipit has given to calls on behalf of a caller without one. */
const supplied = /* @__PURE__ */ new WeakMap<AbortSignal, JoinedSignal>();

/**
 * A signal that aborts with any of the signals that it follows. Unlike `AbortSignal.any`, it can follow further
 * signals later, and stop following.
 */
export class JoinedSignal implements SignalListener {
  readonly #controller = new AbortController();
  /** Undefined after {@link stop}. */
  #followed: Set<AbortSignal> | undefined = new Set();

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  follow(signal: AbortSignal | undefined): void {
    if (!signal || this.#followed === undefined) return;
    if (signal.aborted) return this.abort(signal.reason);
    signals.add(signal, this);
    this.#followed.add(signal);
  }

  /** Also follows the default `signal` of each call that gets `callSignal`, which must abort with this signal. */
  followDefaultsOf(callSignal: AbortSignal): void {
    supplied.set(callSignal, this);
  }

  abort(reason?: unknown): void {
    this.#controller.abort(reason);
  }

  onSignal(reason: unknown): void {
    this.abort(reason);
  }

  /** Removes the listeners from the followed signals. */
  stop(): void {
    for (const signal of this.#followed ?? []) signals.remove(signal, this);
    this.#followed = undefined;
  }
}

/** Lets a default signal abort a call's signal, if Pipit has supplied that. A caller's own signal replaces the default. */
export function joinDefaultSignal(callSignal: AbortSignal, defaultSignal: AbortSignal): void {
  supplied.get(callSignal)?.follow(defaultSignal);
}
