import type { SessionStream, StreamState } from "./stream-state.ts";

/**
 * Tracks the streams whose readers wait for an item (specification, "Offers and demands"). While the sender has no
 * connection credit, it produces items only for streams that have sent a demand frame.
 */
export class Demands<S extends SessionStream> {
  /** The streams whose readers wait, and for which no demand frame was needed so far. */
  readonly #waiting = new Set<S>();
  readonly #send: (stream: S, receivedBytes: number) => void;

  constructor(send: (stream: S, receivedBytes: number) => void) {
    this.#send = send;
  }

  /** Records that a stream's reader waits. Does nothing if its item is demanded already, or is arriving. */
  add(stream: S, state: StreamState): void {
    if (!state.isDemandSent && state.unconsumed === state.deliveredBytes) this.#waiting.add(stream);
  }

  /** Forgets a stream's demand, because an item has arrived or the stream has ended. */
  delete(stream: S, state: StreamState): void {
    if (this.#waiting.size > 0) this.#waiting.delete(stream);
    state.isDemandSent = false;
  }

  /** Sends the demand frames, because the sender has no credit. */
  send(): void {
    for (const stream of this.#waiting) {
      const state = stream.state as StreamState;
      state.isDemandSent = true;
      this.#send(stream, state.receivedBytes);
    }
    this.#waiting.clear();
  }
}
