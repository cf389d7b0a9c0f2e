import type { ByteStream, Clock } from "@pipit/core";
import type { Traffic } from "./traffic.ts";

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
  readonly #traffic: Traffic | undefined;
  #cancel: (() => void) | undefined;

  constructor(stream: ByteStream, clock: Clock, traffic?: Traffic) {
    this.#traffic = traffic;
    this.#stream = stream;
    this.#clock = clock;
  }

  /** Pauses reading. Until {@link resume}, the stream is destroyed if it sends nothing for {@link unreadTimeoutMs}. */
  pause(): void {
    if (this.isPaused) return;
    this.isPaused = true;
    this.#stream.pause();
    this.#destroyWhenStalled(unreadTimeoutMs);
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
   * @param timeoutMs the longest wait for the client. Default 30 s without progress if data may be unread, else 2 s
   */
  end(timeoutMs?: number): void {
    this.#stream.end();
    this.resume();
    const hasBacklog = this.#traffic?.hasBacklog ?? this.#stream.unsentBytes > 0;
    if (timeoutMs === undefined && hasBacklog) this.#destroyWhenStalled(unreadTimeoutMs);
    else this.destroyAfter(timeoutMs ?? lingerMs);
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

  /** Replaces the running timer with one that destroys the stream after a period in which it has sent nothing. */
  #destroyWhenStalled(periodMs: number): void {
    const sentBytes = this.#traffic?.sentBytes ?? 0;
    const hadUnsent = this.#stream.unsentBytes > 0;
    this.stop();
    this.wait(periodMs, () => {
      if (hadUnsent && (this.#traffic?.sentBytes ?? 0) > sentBytes) this.#destroyWhenStalled(periodMs);
      else this.#stream.destroy();
    });
  }
}
