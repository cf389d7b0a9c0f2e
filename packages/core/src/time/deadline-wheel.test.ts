import assert from "node:assert/strict";
import { test } from "node:test";
import type { Clock } from "./clock.ts";
import { DeadlineWheel, type WheelEntry, type WheelSlot } from "./deadline-wheel.ts";

/** A clock that moves only with `to`, and fires the timers on the way in order. */
class HandClock implements Clock {
  nowMs = 0;
  started = 0;
  #timers: { atMs: number; order: number; fn: () => void }[] = [];

  now(): number {
    return this.nowMs;
  }

  after(delayMs: number, fn: () => void): () => void {
    const timer = { atMs: this.nowMs + delayMs, order: this.started++, fn };
    this.#timers.push(timer);
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer);
    };
  }

  soon(fn: () => void): void {
    fn();
  }

  get pending(): number {
    return this.#timers.length;
  }

  to(atMs: number): void {
    for (;;) {
      const [next] = this.#timers.sort((a, b) => a.atMs - b.atMs || a.order - b.order);
      if (next === undefined || next.atMs > atMs) break;
      this.nowMs = Math.max(this.nowMs, next.atMs);
      this.#timers = this.#timers.filter((other) => other !== next);
      next.fn();
    }
    this.nowMs = atMs;
  }
}

class Call implements WheelEntry {
  wheelSlot: WheelSlot | undefined = undefined;
  wheelNext: WheelEntry | undefined = undefined;
  wheelPrevious: WheelEntry | undefined = undefined;
  readonly deadlineMs: number;
  readonly #clock: Clock;
  endedAtMs: number | undefined;
  ends = 0;

  constructor(clock: Clock, deadlineMs: number) {
    this.#clock = clock;
    this.deadlineMs = deadlineMs;
  }

  onDeadline(): void {
    this.ends++;
    this.endedAtMs = this.#clock.now();
  }
}

function wheelAt(startMs = 0): { clock: HandClock; wheel: DeadlineWheel; call: (deadlineMs: number) => Call } {
  const clock = new HandClock();
  clock.nowMs = startMs;
  const wheel = new DeadlineWheel({ clock });
  return {
    clock,
    wheel,
    call: (deadlineMs) => {
      const entry = new Call(clock, deadlineMs);
      wheel.add(entry);
      return entry;
    },
  };
}

test("an entry is due at most a millisecond late, in each ring, also after the process has run for months", () => {
  for (const startMs of [0, 17.25, 0x1_0000_0000 * 3]) {
    for (const delayMs of [1, 2, 255, 256, 257, 511, 10_000, 65_535, 65_536, 70_001, 16_711_680, 50_000_000]) {
      const { clock, call } = wheelAt(startMs);
      const entry = call(startMs + delayMs);
      clock.to(startMs + delayMs - 1);
      assert.equal(entry.endedAtMs, undefined, `early by 1 of ${delayMs} from ${startMs}`);
      clock.to(startMs + delayMs + 1);
      const lateMs = (entry.endedAtMs ?? Number.NaN) - startMs - delayMs;
      assert.ok(lateMs >= 0 && lateMs <= 1, `${lateMs} late of ${delayMs} from ${startMs}`);
    }
  }
});

test("an entry with a fraction is never early", () => {
  const { clock, call } = wheelAt();
  const entry = call(10.4);
  clock.to(10.9);
  assert.equal(entry.endedAtMs, undefined);
  clock.to(11);
  assert.equal(entry.endedAtMs, 11);
});

test("random entries each end once, at their time, and removed ones never", () => {
  let state = 12345;
  const draw = (below: number): number => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
    return state % below;
  };
  const { clock, wheel, call } = wheelAt();
  const live = new Set<Call>();
  const removed: Call[] = [];
  for (let step = 0; step < 5000; step++) {
    const entry = call(clock.now() + 1 + draw(step % 10 === 0 ? 1_000_000 : 3000));
    live.add(entry);
    if (draw(2) === 0) {
      const [victim] = live;
      if (victim !== undefined && victim.ends === 0) {
        wheel.remove(victim);
        removed.push(victim);
      }
      if (victim !== undefined) live.delete(victim);
    }
    if (draw(3) === 0) clock.to(clock.now() + draw(400));
    for (const entry of live) {
      if (entry.ends > 0) assert.equal(entry.endedAtMs, entry.deadlineMs);
      else assert.ok(entry.deadlineMs > clock.now() || clock.now() === 0);
      if (entry.ends > 0) live.delete(entry);
    }
  }
  clock.to(clock.now() + 2_000_000);
  for (const entry of live) assert.deepEqual([entry.ends, entry.endedAtMs], [1, entry.deadlineMs]);
  for (const entry of removed) assert.equal(entry.ends, 0);
  assert.equal(wheel.size, 0);
});

test("calls with equal deadlines need one timer, not one each", () => {
  const { clock, wheel } = wheelAt();
  for (let turn = 0; turn < 1000; turn++) {
    const entry = new Call(clock, clock.now() + 10_000);
    wheel.add(entry);
    wheel.remove(entry);
    clock.to(clock.now() + 1);
  }
  assert.equal(clock.started, 1);
});

test("after a stall, a reply that is read in the next turn wins over the deadline", () => {
  const { clock, wheel, call } = wheelAt();
  const entry = call(100);
  clock.nowMs = 5000; // the process has stalled
  clock.after(0, () => wheel.remove(entry)); // the reply, once the sockets are read
  clock.to(5000);
  assert.equal(entry.ends, 0);
});

test("after a stall, a reply may even come a few milliseconds later, but not without a stall", () => {
  const stalled = wheelAt();
  const won = stalled.call(100);
  stalled.clock.nowMs = 5000;
  stalled.clock.after(4, () => stalled.wheel.remove(won));
  stalled.clock.to(5010);
  assert.equal(won.ends, 0);
  const lost = stalled.call(5020);
  stalled.clock.to(5020);
  assert.equal(lost.endedAtMs, 5020);
});

test("an entry without a deadline is never due, and is not stored", () => {
  const { clock, wheel, call } = wheelAt();
  call(Number.POSITIVE_INFINITY);
  assert.deepEqual([wheel.size, clock.pending], [0, 0]);
});

test("entries lists those of all rings that are neither removed nor due", () => {
  const clock = new HandClock();
  const wheel = new DeadlineWheel({ clock });
  const calls = [5, 100, 100, 10_000, 1_000_000].map((deadlineMs) => new Call(clock, deadlineMs));
  for (const call of calls) wheel.add(call);
  wheel.remove(calls[1] as Call);
  clock.to(50);
  assert.deepEqual(new Set(wheel.entries()), new Set(calls.slice(2)));
});

test("clear forgets entries and timer", () => {
  const { clock, wheel, call } = wheelAt();
  const entry = call(50);
  wheel.clear();
  clock.to(100);
  assert.deepEqual([entry.ends, wheel.size, clock.pending], [0, 0, 0]);
});

test("a wheel that is created at a fraction of a millisecond is exact, and sets few timers", () => {
  for (let start = 0; start < 100; start++) {
    const startMs = start * 1.1 + 0.3;
    const { clock, call } = wheelAt(startMs);
    const entry = call(startMs + 5);
    const before = clock.started;
    clock.to(startMs + 7);
    assert.ok(entry.endedAtMs !== undefined && entry.endedAtMs >= startMs + 5);
    assert.ok(clock.started - before <= 3, `${clock.started - before} timers`);
  }
});

test("an entry is due at its time even if an earlier one with the same deadline was removed long ago", () => {
  for (const leftMs of [1, 2, 200, 256, 300, 5000, 65_000, 65_536, 70_000]) {
    const { clock, wheel, call } = wheelAt();
    const deadlineMs = 140_000;
    const gone = call(deadlineMs);
    wheel.remove(gone);
    clock.to(deadlineMs - leftMs);
    const entry = call(deadlineMs);
    clock.to(deadlineMs - 1);
    assert.equal(entry.ends, 0);
    clock.to(deadlineMs);
    assert.deepEqual([gone.ends, entry.ends, entry.endedAtMs], [0, 1, deadlineMs]);
  }
});

test("thousands of deadlines in one moment leave turns of the event loop for others, and none is forgotten", () => {
  const clock = new HandClock();
  const wheel = new DeadlineWheel({ clock });
  let expired = 0;
  const expiredAtTurns: number[] = [];
  const look = (): void => {
    expiredAtTurns.push(expired);
    if (expired < 5000) clock.after(0, look);
  };
  const onDeadline = (): void => {
    if (expired++ === 0) clock.after(0, look);
  };
  for (let index = 0; index < 5000; index++) {
    wheel.add({
      deadlineMs: 100,
      wheelSlot: undefined,
      wheelNext: undefined,
      wheelPrevious: undefined,
      onDeadline,
    });
  }
  clock.to(200);
  assert.equal(expired, 5000);
  assert.equal(wheel.size, 0);
  const steps = expiredAtTurns.map((count, index) => count - (expiredAtTurns[index - 1] ?? 0));
  assert.ok(Math.max(...steps) <= 256, `${Math.max(...steps)} in one turn`);
});
