import { RpcError } from "pipit";
import { ChangeSignal } from "../change-signal.ts";

/** Time between two frames, in milliseconds. */
export const frameMs = 250;

/** Maximum number of open pages. */
const maxReaders = 32;

/**
 * Sends updates to all open pages, without a queue. A reader that missed frames because of backpressure gets a snapshot
 * instead, so it sees fewer updates, but never outdated ones.
 */
export class Frames<T> {
  readonly #snapshot: () => T;
  readonly #changed = new ChangeSignal();
  #latest: T | undefined;
  #count = 0;
  #readers = 0;

  /** @param snapshot returns a frame with the whole state */
  constructor(snapshot: () => T) {
    this.#snapshot = snapshot;
  }

  /** Sends a frame to every reader. */
  send(frame: T): void {
    this.#latest = frame;
    this.#count++;
    this.#changed.changed();
  }

  /** Yields a snapshot, then each new frame. @throws RpcError `resource_exhausted` if too many pages are open */
  async *follow(signal: AbortSignal): AsyncGenerator<T, void> {
    if (this.#readers >= maxReaders) throw new RpcError("resource_exhausted", "Too many pages are open");
    this.#readers++;
    try {
      for (let seen = Number.NEGATIVE_INFINITY; !signal.aborted;) {
        const behind = this.#count - seen;
        seen = this.#count;
        const latest = this.#latest as T;
        if (behind === 0) await this.#changed.wait(60_000, signal);
        else yield behind === 1 ? latest : this.#snapshot();
      }
    } finally {
      this.#readers--;
    }
  }
}
