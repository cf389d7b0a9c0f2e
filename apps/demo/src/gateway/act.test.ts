import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer } from "pipit";
import { memory } from "pipit/testing";
import { Process } from "../contracts/index.ts";
import { performAction } from "./act.ts";

test("a failed call's message names its action, and an action's own message is kept", async () => {
  const transport = memory();
  await using server = createServer();
  await server.listen({ transport });
  await using client = createClient({ target: transport.address, transport });
  const context = { client, processClient: () => undefined, conditionOf: () => undefined, adminToken: "" };
  await assert.rejects(performAction(context, { type: "restart", instance: "a" }), { message: /^Cannot restart a: / });
  await assert.rejects(performAction(context, { type: "add", service: "b" }), { message: 'There is no service "b"' });
});

test("the calls that begin and end a fault are critical", async () => {
  const transport = memory();
  const criticalities: number[] = [];
  await using server = createServer().handle(Process, {
    stats: () => assert.fail(),
    inject(_, { criticality }) {
      criticalities.push(criticality);
      return {};
    },
  });
  await server.listen({ transport });
  await using client = createClient({ target: transport.address, transport });
  const context = { client, processClient: () => client, conditionOf: () => undefined, adminToken: "" };
  for (const type of ["slow", "recover"] as const) await performAction(context, { type, instance: "a" });
  assert.deepEqual(criticalities, [2, 2]);
});
