import type { Clock } from "@pipit/core";
import type { SimulatedHost } from "@pipit/simulation";
import { RpcError } from "pipit";
import type { Event, EventKind } from "../scenario.ts";

/** The variant of a delay that ends with an error. */
export const failingVariant = 5;

interface Fault extends Event {
  readonly endMs: number;
}

/** The faults that are in progress. Hooks, connects and registry requests look up whether one concerns them. */
export class Faults {
  /** When the last fault ends. */
  endMs = 0;
  readonly #clock: Clock;
  readonly #onEnd: (kind: EventKind) => void;
  readonly #active = new Map<string, Fault>();

  constructor(clock: Clock, onEnd: (kind: EventKind) => void) {
    this.#clock = clock;
    this.#onEnd = onEnd;
  }

  /** Calls `undo` when the event's time is over. */
  atEnd({ kind, forMs }: Event, undo: () => void): void {
    this.endMs = Math.max(this.endMs, this.#clock.now() + forMs);
    this.#clock.after(forMs, () => {
      this.#onEnd(kind);
      undo();
    });
  }

  /** Starts a fault of a host or an address. */
  raise(event: Event, target: string): void {
    const key = `${event.kind} ${target}`;
    const fault = { ...event, endMs: this.#clock.now() + event.forMs };
    this.#active.set(key, fault);
    this.atEnd(event, () => {
      if (this.#active.get(key) === fault) this.#active.delete(key);
    });
  }

  find(kind: EventKind, target: string): Fault | undefined {
    return this.#active.get(`${kind} ${target}`);
  }

  /** Lets `host` wait for the end of a fault. Returns undefined without one, so that a hook can stay synchronous. */
  delay(kind: EventKind, target: string, host: SimulatedHost, signal?: AbortSignal): Promise<void> | undefined {
    const fault = this.find(kind, target);
    if (fault === undefined) return undefined;
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      signal?.addEventListener("abort", () => reject(signal.reason));
      host.clock.after(fault.endMs - this.#clock.now(), () => {
        if (fault.variant === failingVariant) reject(new RpcError("unavailable", `${kind} of ${target} has failed`));
        else resolve();
      });
    });
  }
}
