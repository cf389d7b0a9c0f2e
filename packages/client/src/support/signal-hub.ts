/** A call that ends when a signal fires. */
export interface SignalListener {
  onSignal(reason: unknown): void;
}

interface Watched extends EventListenerObject {
  readonly listeners: Set<SignalListener>;
}

/** The object form of an event listener. */
interface EventListenerObject {
  handleEvent(): void;
}

/**
 * Multiplexes calls onto one listener per `AbortSignal`. Many listeners on a signal are slow to add and remove, and
 * Node warns of a leak at eleven.
 */
export class SignalHub {
  readonly #watched = new WeakMap<AbortSignal, Watched>();

  add(signal: AbortSignal, listener: SignalListener): void {
    let watched = this.#watched.get(signal);
    if (watched === undefined) {
      const listeners = new Set<SignalListener>();
      watched = {
        listeners,
        handleEvent() {
          const fired = [...listeners];
          listeners.clear();
          for (const each of fired) each.onSignal(signal.reason);
        },
      };
      this.#watched.set(signal, watched);
    }
    if (watched.listeners.size === 0) signal.addEventListener("abort", watched);
    watched.listeners.add(listener);
  }

  remove(signal: AbortSignal, listener: SignalListener): void {
    const watched = this.#watched.get(signal);
    if (watched === undefined || !watched.listeners.delete(listener)) return;
    if (watched.listeners.size === 0) signal.removeEventListener("abort", watched);
  }
}

/** The process-wide dispatcher of abort events to calls. Global, since one signal may be used with several clients. */
export const signals: SignalHub = new SignalHub();
