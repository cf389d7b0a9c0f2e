import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer } from "pipit";
import { memory } from "pipit/testing";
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
