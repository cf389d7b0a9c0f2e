import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { InputPump } from "./input-pump.ts";

/** Pumps an iterator that calls `next`, into a sink that cannot send the item `bad`. */
function setUp(next: (pump: InputPump) => unknown) {
  const events: unknown[] = [];
  const iterator = { next: () => next(pump), return: () => (events.push("return"), assert.fail("Cannot close")) };
  const sink = {
    writable: true,
    send: (item: unknown) => (item === "bad" ? assert.fail("Cannot encode") : void events.push(item)),
    onInputEnd: () => void events.push("end"),
    onInputError: () => void events.push("error"),
    onUnsendable: () => void events.push("unsendable"),
  };
  const pump: InputPump = new InputPump({ [Symbol.asyncIterator]: () => iterator as AsyncIterator<unknown> }, sink);
  return { pump, sink, events };
}

for (const [name, next, expected] of [
  ["ends", async () => ({ done: true }), ["end"]],
  ["throws", () => assert.fail("Broken"), ["error"]],
  ["rejects", async () => assert.fail("Broken"), ["error"]],
  ["returns no result", () => undefined, ["error"]],
  ["resolves with no result", async () => undefined, ["error"]],
  ["has an unsendable item", async () => ({ value: "bad" }), ["return", "unsendable"]],
  ["ends its own call", (pump) => (pump.stop(), { value: "late" }), ["return"]],
  ["ends its own call and rejects", async (pump) => (pump.stop(), assert.fail("Broken")), ["return"]],
] satisfies [string, (pump: InputPump) => unknown, string[]][]) {
  test(`a request stream that ${name} is reported once, and not read again`, async () => {
    const { pump, events } = setUp(next);
    pump.pull();
    await nextTurn();
    pump.pull();
    pump.stop();
    assert.deepEqual(events, expected);
  });
}

test("a request that arrives while the sink is full is sent later, before any other is read", async () => {
  const steps = [{ value: "a" }, { value: "b" }, { done: true }];
  const { pump, sink, events } = setUp(async () => steps.shift());
  pump.pull();
  pump.pull();
  sink.writable = false;
  await nextTurn();
  assert.deepEqual([events.length, steps.length], [0, 2]);
  sink.writable = true;
  pump.pull();
  await nextTurn();
  assert.deepEqual(events, ["a", "b", "end"]);
});

test("a request or error that arrives after the call has ended is dropped", async () => {
  for (const next of [async () => ({ value: "bad" }), async () => assert.fail("Broken")]) {
    const { pump, events } = setUp(next);
    pump.pull();
    pump.stop();
    await nextTurn();
    assert.deepEqual(events, ["return"]);
  }
});
