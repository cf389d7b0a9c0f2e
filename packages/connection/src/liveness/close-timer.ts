import type { ByteStream, Clock } from "@pipit/core";

/** How long a half-closed connection waits for the peer to close its half, in milliseconds. */
export const lingerMs = 2000;

/** How long a peer may leave data unread before its connection is closed, in milliseconds. */
export const unreadTimeoutMs = 30_000;

/**
 * The single timer that can close a server connection: while replies stay unread, while the connection lingers after
 * a half-close, or while the protocol waits for the client.
 */
export class CloseTimer {
  /** Whether reading is paused because the client does not read its replies. */
  isPaused = false;
  readonly #stream: ByteStream;
  readonly #clock: Clock;
  #cancel: (() => void) | undefined;

  constructor(stream: ByteStream, clock: Clock) {
    this.#stream = stream;
    this.#clock = clock;
  }

  /** Pauses reading. The stream is destroyed unless {@link resume} follows within {@link unreadTimeoutMs}. */
  pause(): void {
    if (this.isPaused) return;
    this.isPaused = true;
    this.#stream.pause();
    this.destroyAfter(unreadTimeoutMs);
  }

  /** Resumes reading. Returns false if reading was not paused. */
  resume(): boolean {
    if (!this.isPaused) return false;
    this.isPaused = false;
    this.stop();
    this.#stream.resume();
    return true;
  }

  /**
   * Half-closes the stream, and reads until the client closes its half. Closing a socket with unread input would reset
   * the connection, and the last replies could be lost.
   *
   * @param timeoutMs the longest wait for the client. Default 30 s if data is unsent, otherwise 2 s
   */
  end(timeoutMs?: number): void {
    this.#stream.end();
    this.resume();
    this.destroyAfter(timeoutMs ?? (this.#stream.unsentBytes > 0 ? unreadTimeoutMs : lingerMs));
  }

  /** Replaces the running timer with one that destroys the stream. */
  destroyAfter(delayMs: number): void {
    this.stop();
    this.wait(delayMs, () => this.#stream.destroy());
  }

  /** Runs `callback` after the delay, unless the timer is already in use. */
  wait(delayMs: number, callback: () => void): void {
    this.#cancel ??= this.#clock.after(delayMs, callback, { background: true });
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}
