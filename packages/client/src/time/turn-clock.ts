import type { Clock } from "@pipit/core";

/** Event loop iterations at least this long, in ms, make the cached time so outdated that deadlines are corrected. */
const longTurnMs = 20;

/**
 * One turn of the event loop. Calls refer to this object instead of storing times as numbers, which would take 16 bytes
 * of heap for each time of each call.
 */
export interface Turn {
  /** The cached time: the first clock reading in this event loop iteration, in milliseconds. */
  readonly nowMs: number;
  /**
   * Maximum error of the timestamp that is cached for this event loop iteration, in milliseconds. It is 0 for a short
   * iteration, and until the iteration ends.
   */
  readonly lateMs: number;
}

/**
 * Caches the time for each event loop turn, since a clock reading costs a tenth of a call. After a long computation the
 * cached time is too early; {@link Turn.lateMs} gives the maximum error afterwards.
 */
export class TurnClock {
  readonly #clock: Clock;
  #turn: { readonly nowMs: number; lateMs: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the time in milliseconds, cached for the current event loop iteration. */
  now(): number {
    return this.current().nowMs;
  }

  /** The current event loop turn. */
  current(): Turn {
    return this.#turn ?? this.#begin();
  }

  #begin(): Turn {
    this.#clock.soon(this.#turnEnds);
    return (this.#turn = { nowMs: this.#clock.now(), lateMs: 0 });
  }

  readonly #turnEnds = (): void => {
    const turn = this.#turn;
    this.#turn = undefined;
    if (turn === undefined) return;
    const lengthMs = this.#clock.now() - turn.nowMs;
    if (lengthMs >= longTurnMs) turn.lateMs = lengthMs;
  };
}
