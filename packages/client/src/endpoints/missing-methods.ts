import type { Clock, Method } from "@pipit/core";
import { methodPath } from "@pipit/core/internal";

/** How long to avoid a server for a method that it rejected as unimplemented, in ms. It may add the method later. */
const ttlMs = 10_000;
/** Most unimplemented methods remembered per endpoint. Calls to further methods are sent and rejected each time. */
const maxMethods = 1024;

/** Methods that a server rejected as unimplemented. Their calls prefer other servers, as during a rolling deploy. */
export class MissingMethods {
  readonly #clock: Clock;
  /** When each unimplemented method is forgotten, earliest first. Keyed by name, as contracts may be recreated. */
  #untilMs: Map<string, number> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether the server recently rejected any method as unimplemented. Removes expired entries. */
  get any(): boolean {
    if (this.#untilMs === undefined) return false;
    const nowMs = this.#clock.now();
    for (const [name, endMs] of this.#untilMs) {
      if (nowMs < endMs) return true;
      this.#untilMs.delete(name);
    }
    return false;
  }

  /** Records that the server does not implement a method. Returns false if too many methods are recorded already. */
  add(method: Method): boolean {
    const untilMs = (this.#untilMs ??= new Map());
    const name = methodPath(method);
    untilMs.delete(name); // so that it moves to the end
    if (this.any && untilMs.size >= maxMethods) return false;
    untilMs.set(name, this.#clock.now() + ttlMs);
    return true;
  }

  /** Whether the server recently rejected this method. */
  has(method: Method): boolean {
    const untilMs = this.#untilMs?.get(methodPath(method));
    return untilMs !== undefined && this.#clock.now() < untilMs;
  }

  /** Forgets which methods were unimplemented, since a reconnect may reach another server process. */
  clear(): void {
    this.#untilMs = undefined;
  }
}
