import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { channel } from "./channel.ts";

test("a failed send() rejects, but is no unhandled rejection if it is not awaited", async () => {
  const unheard: unknown[] = [];
  const hear = (reason: unknown): void => void unheard.push(reason);
  process.on("unhandledRejection", hear);
  const numbers = channel<number>({ capacity: 0 });
  const waiting = numbers.send(1);
  void numbers.send(2);
  for await (const _ of numbers) break;
  void numbers.send(3);
  await assert.rejects(numbers.send(4), { message: "Cannot send on a channel whose reader has stopped" });
  await waiting;
  await setImmediate();
  process.off("unhandledRejection", hear);
  assert.deepEqual(unheard, []);
});

test("a signal fails the channel, also if it has aborted already, and keeps no listener of an ended channel", async () => {
  const controller = new AbortController();
  const { signal } = controller;
  channel({ signal: null as never }).close();
  channel({ signal }).close();
  assert.deepEqual(getEventListeners(signal, "abort"), []);
  const waiting = channel({ signal })[Symbol.asyncIterator]().next();
  controller.abort(new Error("left"));
  await assert.rejects(waiting, /left/);
  await assert.rejects(channel({ signal })[Symbol.asyncIterator]().next(), /left/);
});

test("a sender waits beyond the capacity until a value is read, and is rejected if the reader leaves a closed channel", async () => {
  const numbers = channel<number>({ capacity: 1 });
  const outcomes: string[] = [];
  for (const n of [1, 2, 3]) {
    numbers.send(n).then(
      () => outcomes.push(`sent ${n}`),
      () => outcomes.push(`rejected ${n}`),
    );
  }
  numbers.close();
  await setImmediate();
  assert.deepEqual(outcomes, ["sent 1"]);
  const reader = numbers[Symbol.asyncIterator]();
  assert.deepEqual(await reader.next(), { value: 1, done: false });
  await reader.return?.();
  await setImmediate();
  assert.deepEqual(outcomes, ["sent 1", "sent 2", "rejected 3"]);
});

test("a reader gets the newest values before the channel's failure", async () => {
  const numbers = channel<number>({ newest: 2 });
  for (const n of [1, 2, 3]) await numbers.send(n);
  numbers.fail(new Error("down"));
  numbers.close();
  const read: number[] = [];
  await assert.rejects(async () => {
    for await (const n of numbers) read.push(n);
  }, /down/);
  assert.deepEqual(read, [2, 3]);
  assert.throws(() => channel({ newest: 0 }), RangeError);
});

test("a failure rejects every pending read, so that no worker takes it for the end", async () => {
  const jobs = channel<number>();
  const reader = jobs[Symbol.asyncIterator]();
  const reads = Promise.allSettled([reader.next(), reader.next(), reader.next()]);
  const reason = new Error("down");
  jobs.fail(reason);
  const rejected = { status: "rejected", reason };
  assert.deepEqual(await reads, [rejected, rejected, rejected]);
});
