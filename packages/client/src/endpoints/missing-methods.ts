import type { Clock, Method } from "@pipit/core";
import { methodPath } from "@pipit/core/internal";

/** How long a rejected method counts as missing, in milliseconds. A server may add it without a restart. */
const ttlMs = 10_000;
/** Most missing methods remembered per endpoint. Calls to others are sent and rejected each time. */
const maxMethods = 1024;

/** Methods that a server rejected as unimplemented. Their calls prefer other servers, as during a rolling deploy. */
export class MissingMethods {
  readonly #clock: Clock;
  /** Expiry times, earliest first. Keyed by full name, since a program may recreate its contract for each call. */
  #untilMs: Map<string, number> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether any entry is unexpired. Removes expired entries. */
  get any(): boolean {
    const nowMs = this.#clock.now();
    for (const [name, endMs] of this.#untilMs ?? []) {
      if (nowMs < endMs) return true;
      this.#untilMs?.delete(name);
    }
    return false;
  }

  /** Records a missing method. Returns false if the table is full. */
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

  /** Forgets all methods, since a reconnect may reach another process. */
  clear(): void {
    this.#untilMs = undefined;
  }
}
