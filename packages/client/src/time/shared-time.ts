import type { Clock } from "@pipit/core";
import { DeadlineWheel } from "@pipit/core/internal";
import { StallMeter } from "./stall-meter.ts";
import { TurnClock } from "./turn-clock.ts";

/**
 * What all clients with the same clock share, so that a process with many clients reads the clock once per turn of the event loop, and
 * has one timer and one set of wheel slots for all deadlines.
 */
export interface SharedTime {
  readonly turn: TurnClock;
  readonly stalls: StallMeter;
  readonly wheel: DeadlineWheel;
}

const known = new WeakMap<Clock, SharedTime>();

/** Returns the one for this clock, and makes it if needed. */
export function sharedTime(clock: Clock): SharedTime {
  let time = known.get(clock);
  if (time === undefined) {
    time = { turn: new TurnClock(clock), stalls: new StallMeter(clock), wheel: new DeadlineWheel({ clock }) };
    known.set(clock, time);
  }
  return time;
}
