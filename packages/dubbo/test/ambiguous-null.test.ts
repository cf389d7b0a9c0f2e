// A field with a default that may also be `null`, which Hessian cannot tell from an omitted value.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient } from "@pipit/client";
import { i32, nullable, optional, struct } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { dubbo } from "@pipit/dubbo";
import { createServer } from "@pipit/server";

const Plan = struct({ limit: optional(nullable(i32), { default: 10 }) });
const echo = <T>(value: T): T => value;

for (const protocol of ["dubbo", "triple"] as const) {
  test(`beside ${protocol}, another protocol of the same server still serves the field`, async () => {
    const Plans = service("org.acme.Plans", { save: unary(Plan, Plan) });
    await using server = createServer().handle(Plans, { save: echo });
    await server.listen({ transport: dubbo({ protocol }) });
    const { port } = await server.listen();
    await using client = createClient({ target: `127.0.0.1:${port}` });
    assert.deepEqual(await client.service(Plans).save({ limit: null }), { limit: null });
  });

  test(`over ${protocol}, a server without the default keeps null, also for a client that has such a method`, async () => {
    const Open = struct({ limit: optional(nullable(i32)) });
    const get = unary(Open, Open);
    await using server = createServer().handle(service("org.acme.Plans", { get }), { get: echo });
    const { port } = await server.listen({ transport: dubbo({ protocol }) });
    await using client = createClient({ target: `127.0.0.1:${port}`, transport: dubbo({ protocol }) });
    const plans = client.service(service("org.acme.Plans", { get, save: unary(i32, Plan) }));
    assert.deepEqual(await plans.get({ limit: null }), { limit: null });
    await assert.rejects(plans.save(1), /"limit" is nullable and has a default/);
  });
}
