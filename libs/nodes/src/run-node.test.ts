import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { test } from "node:test";
import { createClient, createServer } from "pipit";
import { memory } from "pipit/testing";
import { setPartitioned, Wire } from "./run-node.ts";

test("a node whose queue is full sheds another call, not Partition or Recover", async () => {
  for (const isPartitioned of [true, false]) {
    const transport = memory();
    const events = new EventEmitter();
    const shed = once(events, "shed");
    await using server = createServer({ maxConcurrentCalls: 1, maxQueuedCalls: 1 });
    server.handle(Wire, { cut: () => ({}), found: () => shed.then(() => ({ count: 1 })) });
    await server.listen({ transport });
    await using client = createClient({ target: transport.address, transport, retry: { maxAttempts: 1 } });
    const wire = client.service(Wire);
    const calls: Promise<unknown>[] = [wire.found({}), wire.found({}), setPartitioned(client, isPartitioned)];
    for (const call of calls) call.catch(() => events.emit("shed"));
    const outcomes = (await Promise.allSettled(calls)).map(({ status }) => status);
    assert.deepEqual(outcomes, ["fulfilled", "rejected", "fulfilled"]);
  }
});
