import assert from "node:assert/strict";
import { test } from "node:test";
import type { Clock } from "@pipit/core";
import { TurnClock } from "./turn-clock.ts";

/** A clock whose turns end when the test says so. */
function handClock(): { clock: Clock; readings: () => number; set(nowMs: number): void; endTurn(): void } {
  let nowMs = 0;
  let readings = 0;
  const soon: (() => void)[] = [];
  const now = (): number => {
    readings++;
    return nowMs;
  };
  return {
    clock: { now, after: () => () => undefined, soon: (fn) => void soon.push(fn) },
    readings: () => readings,
    set: (ms) => void (nowMs = ms),
    endTurn: () => soon.splice(0).forEach((fn) => fn()),
  };
}

test("the clock is read once in each turn", () => {
  const { clock, readings, set, endTurn } = handClock();
  const turn = new TurnClock(clock);
  assert.deepEqual([turn.now(), turn.now(), readings()], [0, 0, 1]);
  endTurn();
  set(5);
  assert.equal(turn.now(), 5);
});

test("after a long turn has ended, it says how long it took", () => {
  const { clock, set, endTurn } = handClock();
  const turn = new TurnClock(clock);
  const long = turn.current();
  assert.equal(turn.current(), long);
  set(100);
  assert.equal(long.lateMs, 0);
  endTurn();
  assert.deepEqual([long.nowMs, long.lateMs], [0, 100]);
  const short = turn.current();
  set(119);
  endTurn();
  assert.deepEqual([short.nowMs, short.lateMs, long.lateMs], [100, 0, 100]);
  const justLong = turn.current();
  set(139);
  endTurn();
  assert.equal(justLong.lateMs, 20);
});
