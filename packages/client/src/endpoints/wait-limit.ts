import { type Clock, RpcError } from "@pipit/core";

/** Interval of the timer that keeps the process alive, in milliseconds. Any value would do. */
const aliveMs = 60_000;

/**
 * Limits how many calls of a client wait for an endpoint, and keeps the process alive meanwhile. Such calls have no
 * socket that would do so, and their promises must settle.
 */
export class WaitLimit {
  /** For each queue that is held, the number of free streams that its calls will get at the end of this turn. */
  readonly holds: Map<object, () => number> = new Map();
  readonly #clock: Clock;
  readonly #max: number;
  #size = 0;
  #cancel: (() => void) | undefined;

  constructor(clock: Clock, max: number) {
    this.#clock = clock;
    this.#max = max;
  }

  get size(): number {
    return this.#size;
  }

  /** Whether the maximum number of calls is already waiting. Held calls for which a stream is free do not count. */
  get full(): boolean {
    let waiting = this.#size;
    if (waiting < this.#max) return false;
    for (const freedStreams of this.holds.values()) waiting -= freedStreams();
    return waiting >= this.#max;
  }

  /** Counts a call that begins to wait. */
  add(): void {
    this.#size++;
    if (this.#cancel === undefined) this.#stayAlive();
  }

  /** Counts a call that stops waiting. Once no call waits, the process is no longer kept alive. */
  delete(): void {
    this.#size--;
    if (this.#size > 0) return;
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /** Returns the `resource_exhausted` error for a call that would exceed `connection.maxWaitingCalls`. */
  refusal(): RpcError {
    return new RpcError(
      "resource_exhausted",
      `${this.#max} calls are already waiting for a connection (connection.maxWaitingCalls)`,
      { handled: "no" },
    );
  }

  #stayAlive(): void {
    this.#cancel = this.#clock.after(aliveMs, () => this.#stayAlive());
  }
}
