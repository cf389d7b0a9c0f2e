// A serverless function is frozen between invocations: time passes, but no timer runs.
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Clock, service, unary } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { createClient } from "../src/index.ts";
import { ScriptedTransport } from "./support/scripted-transport.ts";

const Echo = service("client.Echo", { say: unary<string, string>() });

/** A client that has made one call. `call` freezes the process for `frozenMs` while it waits for the reply. */
async function connect(idleTimeoutMs = 1000) {
  const timers = virtualClock();
  let skippedMs = 0;
  const clock: Clock = {
    now: () => timers.now() + skippedMs,
    after: (ms, fn, options) => timers.after(ms, fn, options),
    soon: (fn) => timers.soon(fn),
  };
  const transport = new ScriptedTransport();
  transport.onConnect = (connection) => timers.turn(() => connection.ready());
  const echo = createClient({ target: "host:1", clock, transport, connection: { idleTimeoutMs } }).service(Echo);
  const block = (ms: number): void => void (skippedMs += ms);
  const freeze = async (ms: number): Promise<void> => {
    await timers.advance(1);
    block(ms);
  };
  const call = async (frozenMs = 0): Promise<void> => {
    const reply = echo.say("a");
    await freeze(frozenMs);
    transport.last.answer("b");
    assert.equal(await timers.runUntil(reply), "b");
  };
  await call();
  const closed = (): boolean[] => transport.connections.map(({ closedBy }) => closedBy !== undefined);
  return { timers, echo, transport, block, freeze, call, closed };
}

test("after a freeze beyond idleTimeoutMs a call uses a new connection, whether or not a timer ran first", async () => {
  for (const runningMs of [0, 300]) {
    const { timers, freeze, call, closed } = await connect();
    await freeze(1100);
    await timers.advance(runningMs);
    await call();
    assert.deepEqual(closed(), [true, false]);
  }
});

test("the idle timer counts the time of a freeze", async () => {
  const { timers, freeze, closed } = await connect();
  await timers.advance(300);
  await freeze(1000);
  await timers.advance(250);
  assert.deepEqual(closed(), [true]);
});

test("a connection is kept across freezes that are shorter than idleTimeoutMs", async () => {
  for (const idleTimeoutMs of [1000, Infinity]) {
    const { timers, freeze, call, closed } = await connect(idleTimeoutMs);
    for (let invocation = 0; invocation < 20; invocation++) {
      await freeze(850);
      await timers.advance(100);
      await call();
    }
    assert.deepEqual(closed(), [false]);
  }
});

test("a connection is not idle during a long call, or just after it", async () => {
  const { echo, freeze, call, closed } = await connect();
  await call(5000);
  void echo.say("open");
  await freeze(5000);
  void echo.say("beside it");
  assert.deepEqual(closed(), [false]);
});

test("a freeze also counts if it starts in the event loop iteration of the last reply", async () => {
  const { timers, echo, transport, block, closed } = await connect();
  const reply = echo.say("a");
  await timers.advance(1);
  timers.turn(() => {
    transport.last.answer("b");
    block(1100);
    void echo.say("after the freeze");
  });
  await timers.runUntil(reply);
  await timers.advance(1);
  assert.deepEqual(closed(), [true, false]);
});
