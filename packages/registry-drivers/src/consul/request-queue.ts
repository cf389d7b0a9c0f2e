/** Limits the concurrent requests to one server, and so the connections that they need. */
export class RequestQueue {
  readonly #waiting: { resolve(): void; reject(error: unknown): void }[] = [];
  #freeSlots: number;

  constructor(maxConcurrent: number) {
    this.#freeSlots = maxConcurrent;
  }

  /**
   * Calls `send` when a slot is free. If a request gets no response, the waiting requests fail with its error, instead
   * of timing out one after another.
   */
  async run<T>(send: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    if (this.#freeSlots > 0) this.#freeSlots--;
    else await new Promise<void>((resolve, reject) => this.#waiting.push({ resolve, reject }));
    try {
      signal?.throwIfAborted();
      return await send();
    } catch (error) {
      if (signal?.aborted !== true) for (const waiter of this.#waiting.splice(0)) waiter.reject(error);
      throw error;
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#freeSlots++;
      else next.resolve();
    }
  }
}
