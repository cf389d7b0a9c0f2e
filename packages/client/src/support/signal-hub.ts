/** A call that ends when a signal fires. */
export interface SignalListener {
  onSignal(reason: unknown): void;
}

/**
 * Reads a member of a signal without V8's inline caches. On Node 20 each signal has its own hidden class, so that
 * `signal.aborted` always misses the cache, and then evicts an entry that other code needs.
 */
export function memberOf<Name extends keyof AbortSignal>(signal: AbortSignal, name: Name): AbortSignal[Name] {
  return Reflect.get(signal, name);
}

/** The calls that share one signal, and its event listener. */
interface Subscription {
  readonly listeners: Set<SignalListener>;
  /** A function, because some polyfills of `AbortSignal` reject an object with `handleEvent`. */
  readonly onAbort: () => void;
}

/**
 * Multiplexes calls onto one listener per `AbortSignal`. Many listeners on a signal are slow to add and remove, and
 * Node warns of a leak at eleven.
 */
export class SignalHub {
  readonly #subscriptions = new WeakMap<AbortSignal, Subscription>();

  add(signal: AbortSignal, listener: SignalListener): void {
    (this.#subscriptions.get(signal) ?? this.#subscribe(signal)).listeners.add(listener);
  }

  #subscribe(signal: AbortSignal): Subscription {
    const listeners = new Set<SignalListener>();
    const onAbort = (): void => {
      const fired = [...listeners];
      listeners.clear();
      for (const each of fired) each.onSignal(signal.reason);
    };
    const subscription = { listeners, onAbort };
    memberOf(signal, "addEventListener").call(signal, "abort", onAbort);
    this.#subscriptions.set(signal, subscription);
    return subscription;
  }

  remove(signal: AbortSignal, listener: SignalListener): void {
    const subscription = this.#subscriptions.get(signal);
    subscription?.listeners.delete(listener);
    if (subscription === undefined || subscription.listeners.size > 0) return;
    // Entries that are left to the garbage collector make each of its runs slower.
    this.#subscriptions.delete(signal);
    memberOf(signal, "removeEventListener").call(signal, "abort", subscription.onAbort);
  }
}

/** The process-wide dispatcher of abort events to calls. Global, since one signal may be used with several clients. */
export const signals: SignalHub = new SignalHub();
