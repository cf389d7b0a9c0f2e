import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { SignalHub, type SignalListener } from "./signal-hub.ts";

function setUp() {
  const heard: string[] = [];
  const listener = (name: string) => ({ onSignal: (reason: unknown) => void heard.push(`${name} ${String(reason)}`) });
  const controller = new AbortController();
  const count = (): number => getEventListeners(controller.signal, "abort").length;
  return { hub: new SignalHub(), controller, signal: controller.signal, heard, listener, count };
}

test("calls share one listener, and hear an abort once each, in the order in which they were added", () => {
  const { hub, controller, signal, heard, listener, count } = setUp();
  const [a, b, c] = [listener("a"), listener("b"), listener("c")];
  for (const each of [a, b, a, b, c]) hub.add(signal, each);
  hub.remove(signal, a);
  hub.add(signal, a);
  assert.equal(count(), 1);
  controller.abort("stop");
  assert.deepEqual(heard, ["b stop", "c stop", "a stop"]);
});

test("the listener is removed with the last call, and added again for the next", () => {
  const { hub, controller, signal, heard, listener, count } = setUp();
  const [a, b] = [listener("a"), listener("b")];
  hub.add(signal, a);
  hub.remove(signal, b);
  assert.equal(count(), 1);
  hub.remove(signal, a);
  assert.equal(count(), 0);
  hub.add(signal, b);
  controller.abort("stop");
  assert.deepEqual(heard, ["b stop"]);
});

test("the listener stays until the last of several calls has left, in any order", () => {
  for (const order of [
    [0, 1],
    [1, 0],
  ]) {
    const { hub, signal, listener, count } = setUp();
    const calls = [listener("a"), listener("b")];
    for (const call of calls) hub.add(signal, call);
    assert.deepEqual(
      order.map((index) => (hub.remove(signal, calls[index] as SignalListener), count())),
      [1, 0],
    );
  }
});
