import type { StreamState } from "./stream-state.ts";

/**
 * Keeps a client's short one-way requests in order, since their callers have no reply to wait for. While one of them
 * waits for a grant or for the server's preface, the later ones wait behind it.
 */
export class OnewayOrder {
  /** The requests that are not completely sent, oldest first, each with the function that begins it unless it has begun. */
  readonly #queue = new Map<StreamState, (() => void) | undefined>();
  #isAdvancing = false;

  /** Whether a new one-way request must wait. */
  get isBusy(): boolean {
    return this.#queue.size > 0;
  }

  add(state: StreamState, begin?: () => void): void {
    this.#queue.set(state, begin);
  }

  /** Forgets a request that is sent or dropped, and begins those that waited for it. */
  delete(state: StreamState): void {
    if (this.#queue.delete(state) && !this.#isAdvancing) this.advance(false);
  }

  /** Begins waiting requests: `all` of them, or up to the first that cannot be sent at once. */
  advance(all: boolean): void {
    this.#isAdvancing = true;
    for (const [state, begin] of this.#queue) {
      this.#queue.set(state, undefined);
      begin?.();
      if (!all && this.#queue.has(state)) break;
    }
    this.#isAdvancing = false;
  }
}
