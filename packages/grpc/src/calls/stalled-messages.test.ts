import assert from "node:assert/strict";
import { test } from "node:test";
import type { Clock } from "@pipit/core";
import { type AwaitedMessage, StalledMessages } from "./stalled-messages.ts";

test("each awaited message is checked once per interval, and the timer stops after the last", () => {
  const timers: (() => void)[] = [];
  const after: Clock["after"] = (_, fn) => (timers.push(fn), () => {});
  const stalled = new StalledMessages({ after } as Clock, 1000, () => 0);
  const checked: string[] = [];
  const named = (name: string): AwaitedMessage => ({ silentMs: 0, checkSilence: () => void checked.push(name) });
  const nextCheck = (): string[] => {
    // One timer for the interval, and one that lets sockets be read first.
    for (let i = 0; i < 2; i++) timers.shift()?.();
    return checked.splice(0);
  };
  const [a, b] = [named("a"), named("b")];
  for (const message of [a, b, a]) stalled.add(message);
  assert.deepEqual(nextCheck(), ["a", "b"]);
  stalled.delete(a);
  for (const message of [b, a]) stalled.add(message);
  assert.deepEqual(nextCheck(), ["b", "a"]);
  for (const message of [a, b]) stalled.delete(message);
  assert.deepEqual(nextCheck(), []);
  assert.equal(timers.length, 0);
});
