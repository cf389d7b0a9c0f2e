import type { Clock, Random } from "@pipit/core";
import { backoffMs } from "@pipit/core/internal";
import type { ResolvedConnectionOptions } from "./connection-options.ts";

/**
 * Shortest time between two connects when a call has no other endpoint to go to, in milliseconds. The backoff after failures grows to
 * minutes; the first call after the server is back must not wait that long, but a thousand calls a second must not cause more than ten
 * connects either.
 */
const urgentSpacingMs = 100;

/** How long a server that was there, and is gone, is expected back, in milliseconds. A restart takes some seconds. */
export const restartMs = 30_000;

/** Knows when an endpoint gets its next connection: at once, or after a pause that grows with each failure. */
export class Reconnects {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #backoff: ResolvedConnectionOptions["backoff"];
  readonly #connect: () => void;
  #failures = 0;
  /** When the first connection after none last became ready. */
  #readyAtMs = Number.NEGATIVE_INFINITY;
  /** How many calls the server had answered at that time. */
  #answersBefore = 0;
  /** When a server that had answered, or had been there for a while, was lost. */
  #lostAtMs = Number.NEGATIVE_INFINITY;
  /** How many times in a row all connections were lost right after one had become ready. */
  #shortLived = 0;
  #lastMs = Number.NEGATIVE_INFINITY;
  #nextMs = Number.POSITIVE_INFINITY;
  #cancelPause: (() => void) | undefined;

  constructor(clock: Clock, random: Random, backoff: ResolvedConnectionOptions["backoff"], connect: () => void) {
    this.#clock = clock;
    this.#random = random;
    this.#backoff = backoff;
    this.#connect = connect;
  }

  /** Whether the next connect waits for the end of a pause. */
  get isPaused(): boolean {
    return this.#cancelPause !== undefined;
  }

  /** Whether a server has been ready here. */
  get hasServed(): boolean {
    return this.#readyAtMs !== Number.NEGATIVE_INFINITY;
  }

  /** Whether the server was lost so lately that it may be restarting. */
  get mayReturn(): boolean {
    return this.#clock.now() - this.#lostAtMs < restartMs;
  }

  /** A connect begins. */
  begin(): void {
    this.endPause();
    this.#lastMs = this.#clock.now();
  }

  /** A connection is ready; `isFirst` if there was none. */
  ready(isFirst: boolean, answerCount: number): void {
    this.#failures = 0;
    if (!isFirst) return;
    this.#readyAtMs = this.#clock.now();
    this.#answersBefore = answerCount;
  }

  /** A connect has failed: the next one follows after a pause. */
  failed(): void {
    this.#failures++;
    this.#pause(this.#failures);
  }

  /** The server has gone. One that only ends connections is no server that restarts. */
  noteLoss(answerCount: number): void {
    const nowMs = this.#clock.now();
    if (answerCount > this.#answersBefore || nowMs - this.#readyAtMs >= this.#backoff.baseMs) this.#lostAtMs = nowMs;
  }

  /**
   * The last connection was lost. Returns whether the next one must wait: a server that accepts connections only to end them must not be
   * reconnected to in a loop. When two connections in a row lasted for less than the first backoff, that counts as a failed connect.
   */
  lost(answerCount: number): boolean {
    this.noteLoss(answerCount);
    this.#shortLived = this.#clock.now() - this.#readyAtMs < this.#backoff.baseMs ? this.#shortLived + 1 : 0;
    return this.#shortLived >= 2;
  }

  /** Pauses after {@link lost}. */
  pauseAfterLoss(): void {
    this.#pause(this.#shortLived - 1);
  }

  /** A call has no other endpoint to go to: the pause ends earlier. */
  hurry(): void {
    const atMs = this.#lastMs + urgentSpacingMs;
    if (atMs < this.#nextMs) this.#connectAt(atMs);
  }

  endPause(): void {
    this.#cancelPause?.();
    this.#cancelPause = undefined;
    this.#nextMs = Number.POSITIVE_INFINITY;
  }

  #pause(failures: number): void {
    this.#connectAt(this.#clock.now() + backoffMs(failures, this.#backoff, this.#random));
  }

  #connectAt(atMs: number): void {
    this.endPause();
    this.#nextMs = atMs;
    const delayMs = Math.max(0, atMs - this.#clock.now());
    this.#cancelPause = this.#clock.after(delayMs, this.#connect, { background: true });
  }
}
