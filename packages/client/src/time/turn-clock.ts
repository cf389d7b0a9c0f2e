import type { Clock } from "@pipit/core";

/** Turns of the event loop shorter than this, in milliseconds, have a `lateMs` of 0. */
const longTurnMs = 20;

/**
 * One turn of the event loop. Calls refer to this object instead of storing times as numbers, which would take 16 bytes of heap for each
 * time of each call.
 */
export interface Turn {
  /** The clock when it was first asked for in this turn. */
  readonly nowMs: number;
  /**
   * How long the turn went on after that, in milliseconds: a call made in it began at most this much later than `nowMs`. 0 until the turn
   * ends, and for a short one.
   */
  readonly lateMs: number;
}

/**
 * Reads the clock once per turn of the event loop, since a reading costs as much as a tenth of a call. A call that is made after a long
 * computation in the same turn gets a time that is too early; {@link Turn.lateMs} tells afterwards by how much at most.
 */
export class TurnClock {
  readonly #clock: Clock;
  #turn: { readonly nowMs: number; lateMs: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The time of this turn, in milliseconds. */
  now(): number {
    return this.current().nowMs;
  }

  /** This turn. */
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
