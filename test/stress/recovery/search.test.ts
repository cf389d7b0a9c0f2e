// Runs in its own process: a simulation replaces the system clock and Node's sockets.
import assert from "node:assert/strict";
import { test } from "node:test";
import { exceptionFor, exceptions } from "./exceptions.ts";
import type { Scenario } from "./scenario.ts";
import { simulate } from "./simulation.ts";

for (const exception of exceptions) {
  const { rule, example } = exception;

  test(`the exception is still needed: ${rule}`, async () => {
    const { failures } = await simulate(example);
    assert.deepEqual(new Set(failures.map((failure) => exceptionFor(failure, example))), new Set([exception]));
  });
}

test("a gateway with WebSocket, gossip and a shared reply store recovers, with the same history each time", async () => {
  const scenario: Scenario = {
    seed: 1,
    options: { gateway: "websocket", registry: "gossip", servers: 2, method: "once", handlerMs: 700 },
    events: [
      { kind: "crash", callsBefore: 2, offsetMs: 100 },
      { kind: "reset", atGateway: true, gapMs: 300 },
    ],
  };
  const { failures, calls, lines } = await simulate(scenario);
  assert.deepEqual(failures, []);
  assert.ok(calls.some(({ runs, commitCount }) => runs.length === 2 && commitCount === 1));
  assert.match(lines.join("\n"), /client sees s0\S* as dead/);
  assert.deepEqual((await simulate(scenario)).lines, lines);
});
