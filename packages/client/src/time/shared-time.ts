import type { Clock } from "@pipit/core";
import { DeadlineWheel } from "@pipit/core/internal";
import { StallMeter } from "./stall-meter.ts";
import { TurnClock } from "./turn-clock.ts";

/**
 * State shared by all clients with the same clock, so that a process reads the clock once per event loop turn and has
 * one timer wheel for all deadlines.
 */
export interface SharedTime {
  readonly clock: Clock;
  readonly turn: TurnClock;
  readonly stalls: StallMeter;
  readonly wheel: DeadlineWheel;
}

const known = new WeakMap<Clock, SharedTime>();

/** Gets or creates the time cache, event loop stall meter and timer wheel that all clients of `clock` share. */
export function sharedTime(clock: Clock): SharedTime {
  let time = known.get(clock);
  if (time === undefined) {
    time = { clock, turn: new TurnClock(clock), stalls: new StallMeter(clock), wheel: new DeadlineWheel({ clock }) };
    known.set(clock, time);
  }
  return time;
}
