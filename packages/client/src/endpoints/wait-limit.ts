import { type Clock, RpcError } from "@pipit/core";

/** Interval of the timer that keeps the process alive, in milliseconds. Any value would do. */
const aliveMs = 60_000;

/**
 * Counts the waiting calls of a client: bounds their number, and keeps the process alive while there are any. For a call that was sent
 * the socket does that; one that waits for an endpoint has nothing else, and its promise must settle.
 */
export class WaitLimit {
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

  /** Whether one more may wait. */
  get full(): boolean {
    return this.#size >= this.#max;
  }

  /** A call begins to wait. */
  add(): void {
    this.#size++;
    if (this.#cancel === undefined) this.#stayAlive();
  }

  /** A call has stopped waiting. */
  delete(): void {
    this.#size--;
    if (this.#size > 0) return;
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /** The error for a call that may not wait because too many do. */
  refusal(): RpcError {
    return new RpcError(
      "resource_exhausted",
      `${this.#max} calls wait for a connection already (connection.maxWaitingCalls)`,
      { handled: "no" },
    );
  }

  #stayAlive(): void {
    this.#cancel = this.#clock.after(aliveMs, () => this.#stayAlive());
  }
}
