import type { Clock } from "@pipit/core";

/**
 * Longest time without a chunk while a long message is unfinished, in milliseconds. Longer than the wait for a frame, since the chunks of
 * many messages take turns on a slow connection.
 */
const stalledMessageMs = 30_000;

/** What the guard asks of its session. */
export interface Guarded {
  readonly closed: boolean;
  /** Whether a preface or frame has come in part. */
  readonly partial: boolean;
  /** Frames read so far. */
  readonly frames: number;
  /** Whether a long message has come or gone in part. */
  readonly unfinished: boolean;
  /** Grows with each part of a long message. */
  readonly chunks: number;
  /** The peer has taken too long: ends the connection. */
  fault(message: string): void;
}

/**
 * Closes connections on which a preface, a frame or a long message stays unfinished, since the peer does not send the rest, or does not read
 * it: a slow or hostile peer could hold memory that way.
 */
export class PartialGuard {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #session: Guarded;
  #disarm: (() => void) | undefined;

  /** @param timeoutMs longest wait for the rest of a preface or frame */
  constructor(clock: Clock, timeoutMs: number, session: Guarded) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#session = session;
  }

  /** Starts a timer if something is unfinished. Called when bytes have come, and when the stream is opened. */
  check(): void {
    if (this.#disarm !== undefined || this.#session.closed) return;
    if (this.#session.partial) this.#watchFrame();
    else if (this.#session.unfinished) this.#watchMessage();
  }

  stop(): void {
    this.#disarm?.();
    this.#disarm = undefined;
  }

  #watchFrame(): void {
    const { frames } = this.#session;
    this.#after(this.#timeoutMs, () => {
      if (!this.#session.partial || this.#session.frames !== frames) return;
      this.#session.fault(`No whole frame for ${this.#timeoutMs} ms after its first byte`);
    });
  }

  #watchMessage(): void {
    const { chunks } = this.#session;
    this.#after(stalledMessageMs, () => {
      if (!this.#session.unfinished || this.#session.chunks !== chunks) return;
      this.#session.fault(`No part of an unfinished message for ${stalledMessageMs} ms`);
    });
  }

  /** Timers run before sockets are read, so after a stall the rest may be unread in the socket: decides one turn later. */
  #after(delayMs: number, judge: () => void): void {
    const look = (): void => {
      this.#disarm = undefined;
      judge();
      this.check();
    };
    const due = (): void => {
      this.#disarm = this.#clock.after(0, look, { background: true });
    };
    this.#disarm = this.#clock.after(delayMs, due, { background: true });
  }
}
