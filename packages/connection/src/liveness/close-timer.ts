import type { ByteStream, Clock } from "@pipit/core";
import { lingerMs, unreadTimeoutMs } from "./linger.ts";

/**
 * The server's care for a client that may be slow to read its replies, or read none. It has the one timer that may close the connection: for
 * unread replies, for the client's end, or for what the connection itself waits for.
 */
export class SlowReader {
  /** Whether no requests are taken, since the client does not read their replies. */
  isPaused = false;
  readonly #stream: ByteStream;
  readonly #clock: Clock;
  #stopTimer: (() => void) | undefined;

  constructor(stream: ByteStream, clock: Clock) {
    this.#stream = stream;
    this.#clock = clock;
  }

  /** Too much is unsent: takes no more requests until it has been read. */
  pause(): void {
    if (this.isPaused) return;
    this.isPaused = true;
    this.#stream.pause();
    this.destroyAfter(unreadTimeoutMs);
  }

  /** All has been sent. Returns whether that ends a pause. */
  onDrain(): boolean {
    if (!this.isPaused) return false;
    this.isPaused = false;
    this.stopTimer();
    this.#stream.resume();
    return true;
  }

  /**
   * Ends our half of the connection, then reads on to the client's end. Closing a socket with unread input would reset the connection, and the last
   * replies could be lost.
   *
   * @param patienceMs longest wait for the client's end. Default: longer if something is unsent
   */
  end(patienceMs?: number): void {
    this.#stream.end();
    if (this.isPaused) this.#stream.resume();
    this.isPaused = false;
    this.destroyAfter(patienceMs ?? (this.#stream.unsentBytes > 0 ? unreadTimeoutMs : lingerMs));
  }

  /** Closes the connection later, in place of what the timer was for. */
  destroyAfter(delayMs: number): void {
    this.stopTimer();
    this.wait(delayMs, () => this.#stream.destroy());
  }

  /** Runs `then` later, unless the timer runs already. */
  wait(delayMs: number, then: () => void): void {
    this.#stopTimer ??= this.#clock.after(delayMs, then, { background: true });
  }

  /** Also called when the stream is closed. */
  stopTimer(): void {
    this.#stopTimer?.();
    this.#stopTimer = undefined;
  }
}
