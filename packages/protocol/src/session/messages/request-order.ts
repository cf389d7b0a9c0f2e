import type { StreamState } from "./stream-state.ts";

/**
 * Keeps a client's requests from overtaking a short one that has no credit, and so waits for a grant or for the server's
 * preface. Without this, a burst of calls would reach the handlers out of order.
 */
export class RequestOrder {
  /** The requests that are not completely sent, oldest first, each with the function that begins it unless it has begun. */
  readonly #queue = new Map<StreamState, (() => void) | undefined>();
  #isAdvancing = false;

  /** Whether a new request must wait. */
  get isBusy(): boolean {
    return this.#queue.size > 0;
  }

  has(state: StreamState): boolean {
    return this.#queue.has(state);
  }

  add(state: StreamState, begin?: () => void): void {
    this.#queue.set(state, begin);
  }

  /** Forgets a request that later ones need not wait for. Returns false if it was not queued. */
  delete(state: StreamState): boolean {
    return this.#queue.delete(state);
  }

  /** Begins waiting requests: `all` of them, or up to the first that cannot be sent at once. */
  advance(all: boolean): void {
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    for (const [state, begin] of this.#queue) {
      this.#queue.set(state, undefined);
      begin?.();
      if (all) this.#queue.delete(state);
      else if (this.#queue.has(state)) break;
    }
    this.#isAdvancing = false;
  }
}
