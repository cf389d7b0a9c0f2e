import type { ByteStream, Clock } from "@pipit/core";
import { PeerTimer } from "./peer-timer.ts";
import { Traffic } from "./traffic.ts";

/** How long a half-closed connection waits for the peer to close its half, in milliseconds. */
export const lingerMs = 2000;

/** How long a peer may leave data unread before its connection is closed, in milliseconds. */
export const unreadTimeoutMs = 30_000;

/**
 * The single timer that can close a server connection: while replies stay unread, while the connection lingers after
 * a half-close, or while the protocol waits for the client.
 */
export class CloseTimer extends PeerTimer {
  /** Whether reading is paused because the client does not read its replies. */
  isPaused = false;
  readonly #stream: ByteStream;
  readonly #traffic: Traffic;

  /** Creates a stopped timer. @param traffic the counters of `stream`, if it has any */
  constructor(stream: ByteStream, clock: Clock, traffic: Traffic = new Traffic()) {
    super(clock, traffic);
    this.#traffic = traffic;
    this.#stream = stream;
  }

  /** Pauses reading. Until {@link resume}, the stream is destroyed if it sends nothing for {@link unreadTimeoutMs}. */
  pause(): void {
    if (this.isPaused) return;
    this.isPaused = true;
    this.#stream.pause();
    this.#destroyWhenStalled();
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
    if (timeoutMs === undefined && this.#traffic.hasBacklog) this.#destroyWhenStalled();
    else this.destroyAfter(timeoutMs ?? lingerMs);
  }

  /** Replaces the running timer with one that destroys the stream. */
  destroyAfter(delayMs: number): void {
    this.start(delayMs, () => this.#stream.destroy());
  }

  /** Runs `callback` after the delay, unless the timer is already in use. */
  wait(delayMs: number, callback: () => void): void {
    if (!this.isRunning) this.start(delayMs, callback);
  }

  /** Replaces the running timer with one that destroys the stream after a period in which it has sent nothing. */
  #destroyWhenStalled(): void {
    this.start(unreadTimeoutMs, ({ hasSentBacklog }) => {
      if (hasSentBacklog) this.#destroyWhenStalled();
      else this.#stream.destroy();
    });
  }
}
