import assert from "node:assert/strict";
import { test } from "node:test";
import { Pace } from "./pace.ts";

const kibibyte = 1024;
const mebibyte = 1024 * kibibyte;
const atZero = { nowMs: (): number => 0 };

interface Path {
  readonly bytesPerMs: number;
  readonly roundTripMs: number;
  readonly ms: number;
  readonly small: boolean;
}

/** Sends as much as the pace allows over a path with this bandwidth and round trip. Returns the most bytes that were in flight. */
function drive(pace: Pace, path: Path): number {
  return measure(pace, path).maxBytes;
}

/** The same, with all bytes that were sent. */
function measure(pace: Pace, path: Path): { readonly maxBytes: number; readonly sentBytes: number } {
  const marks: { number: number; atMs: number }[] = [];
  let freeAtMs = 0;
  let sentBytes = 0;
  let arrivedBytes = 0;
  let maxBytes = 0;
  const atOf = new Map<number, number>();
  const markIfDue = (nowMs: number): void => {
    if (!pace.isMarkDue) return;
    const number = pace.mark(nowMs);
    atOf.set(number, sentBytes);
    marks.push({ number, atMs: Math.max(freeAtMs, nowMs) + path.roundTripMs });
  };
  for (let nowMs = 0; nowMs < path.ms; nowMs += 0.25) {
    for (let mark = marks[0]; mark !== undefined && mark.atMs <= nowMs; mark = marks[0]) {
      marks.shift();
      arrivedBytes = atOf.get(mark.number) ?? 0;
      pace.returned(mark.number, nowMs);
      markIfDue(nowMs);
    }
    if (path.small) pace.small();
    while (pace.roomBytes > 0) {
      const part = 64 * kibibyte;
      sentBytes += part;
      pace.sent(part, { nowMs: () => nowMs });
      freeAtMs = Math.max(freeAtMs, nowMs) + part / path.bytesPerMs;
      markIfDue(nowMs);
    }
    if (nowMs > path.ms / 2) maxBytes = Math.max(maxBytes, sentBytes - arrivedBytes);
  }
  return { maxBytes, sentBytes };
}

test("the queue of bulk does not grow with time, and the path is still used", () => {
  // 100 Mbit/s for a minute. The bound used to double every ten seconds.
  for (const roundTripMs of [1, 40]) {
    const path = { bytesPerMs: 12_500, roundTripMs, ms: 60_000, small: true };
    const { maxBytes, sentBytes } = measure(new Pace(), path);
    const most = Math.max(256 * kibibyte, 2 * path.bytesPerMs * (roundTripMs + 11)) + 64 * kibibyte;
    assert.ok(maxBytes <= most, `${maxBytes} bytes in flight at ${roundTripMs} ms, wanted ${most}`);
    assert.ok(sentBytes >= 0.95 * path.bytesPerMs * path.ms, `${sentBytes} bytes sent at ${roundTripMs} ms`);
  }
});

test("beside small messages, little is in flight on a path with a short round trip, however fast it is", () => {
  const pace = new Pace();
  assert.ok(drive(pace, { bytesPerMs: 100_000, roundTripMs: 0.1, ms: 200, small: true }) <= 512 * kibibyte);
});

test("the measured bandwidth is right also if a turn writes for longer than the round trip", () => {
  const pace = new Pace();
  pace.small();
  let nowMs = 0;
  for (let turn = 0; turn < 50; turn++) {
    // 2 MB/ms are written and read at the same time, and the mark returns soon after the last bytes.
    for (let part = 0; part < 8; part++) {
      pace.sent(64 * kibibyte, { nowMs: () => nowMs });
      nowMs += 0.03;
    }
    const mark = pace.mark(nowMs);
    nowMs += 0.1;
    pace.returned(mark, nowMs);
  }
  // Twice what a path with 2 MB/ms transfers in 0.1 ms.
  assert.ok(pace.roomBytes <= 400 * kibibyte, `${pace.roomBytes} bytes`);
});

test("within one machine, where a round trip takes microseconds, only the least bound is in flight", () => {
  const pace = new Pace();
  pace.small();
  for (let nowMs = 0; nowMs < 3; nowMs += 0.06) {
    const mark = pace.mark(nowMs);
    pace.sent(256 * kibibyte, { nowMs: () => nowMs });
    const behind = pace.mark(nowMs);
    pace.returned(mark, nowMs + 0.02);
    pace.returned(behind, nowMs + 0.06);
  }
  // 4.4 MB/ms × 0.02 ms are 87 KB, and the bound is at least 256 KiB.
  assert.equal(pace.roomBytes, 256 * kibibyte);
});

test("a path with a long round trip is still used fully", () => {
  // 100 MB/s × 50 ms are 5 MB.
  const most = drive(new Pace(), { bytesPerMs: 100_000, roundTripMs: 50, ms: 2000, small: true });
  assert.ok(most >= 5_000_000, `${most} bytes`);
  assert.ok(most <= 16 * mebibyte + 64 * kibibyte, `${most} bytes`);
});

test("without small messages, 4 MiB may be in flight", () => {
  const pace = new Pace();
  pace.sent(mebibyte, atZero);
  assert.equal(pace.roomBytes, 3 * mebibyte);
});

test("at most 1 MiB is written at once without small messages, else 256 KiB", () => {
  const pace = new Pace();
  assert.equal(pace.maxWriteBytes, mebibyte);
  pace.small();
  assert.equal(pace.maxWriteBytes, 256 * kibibyte);
});

test("the first small message lowers the bound, and 64 MiB without one raise it again", () => {
  const pace = new Pace();
  pace.small();
  assert.equal(pace.roomBytes, 256 * kibibyte);
  for (let i = 0; i <= 64; i++) {
    pace.sent(mebibyte, atZero);
    pace.returned(pace.mark(i), i + 1000);
  }
  assert.ok(pace.roomBytes >= 4 * mebibyte);
});

test("a returned mark also counts for those before it, and unknown numbers are ignored", () => {
  const pace = new Pace();
  pace.small();
  pace.sent(128 * kibibyte, atZero);
  assert.ok(pace.isMarkDue);
  pace.mark(0);
  pace.sent(128 * kibibyte, atZero);
  const second = pace.mark(0);
  assert.equal(pace.roomBytes, 0);
  pace.returned(77, 2);
  assert.equal(pace.roomBytes, 0);
  pace.returned(second, 1000);
  assert.equal(pace.roomBytes, 512 * kibibyte);
  pace.returned(second, 1001);
  assert.equal(pace.roomBytes, 512 * kibibyte);
});

test("when there is no room, a mark is always in flight or due", () => {
  const pace = new Pace();
  let random = 7;
  const below = (most: number): number => (random = (random * 48_271) % 0x7fff_ffff) % most;
  const marks: number[] = [];
  let nowMs = 0;
  const look = (): void => {
    if (pace.isMarkDue) marks.push(pace.mark(nowMs));
    assert.ok(pace.roomBytes > 0 || marks.length > 0);
  };
  for (let i = 0; i < 20_000; i++) {
    nowMs += below(1000) / 500;
    const what = below(5);
    if (what === 0) pace.small();
    else if (what < 4 && pace.roomBytes > 0) pace.sent(below(300_000), { nowMs: () => nowMs });
    else if (marks.length > 0) pace.returned(marks.splice(0, 1 + below(marks.length)).at(-1) ?? 0, nowMs);
    look();
  }
});
