import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { string } from "@pipit/codec";
import { type Service, service, unary } from "@pipit/core";
import { scriptedServer } from "../test/support/scripted-server.ts";
import { Health, type MethodDescription, Reflection, type ServiceDescription } from "./built-in.ts";

const text = { type: "string" };

/** A validator whose JSON Schema is `schema`. */
function validator(vendor: string, schema: object = text) {
  const jsonSchema = { input: () => schema, output: () => schema };
  return { "~standard": { version: 1, vendor, validate: (value: unknown) => ({ value }), jsonSchema } } as const;
}

async function reflect(t: TestContext, contract: Service, request: unknown): Promise<readonly MethodDescription[]> {
  const { clock, server, transport } = await scriptedServer(t, { reflection: true });
  server.handle(contract, {});
  const call = transport.call(Reflection.methods.list, request);
  await clock.advance(0);
  return (call.replied as { services: ServiceDescription[] }).services[1]?.methods ?? [];
}

test("reflection describes validators only on request, and only those of libraries whose metadata it can omit", async (t) => {
  const errors = { a: validator("valibot"), b: validator("arktype"), c: validator("other") };
  const contract = service("test.Shop", { get: unary(validator("zod"), string, { errors }) });
  const common = { name: "get", kind: "unary", idempotency: "none", response: string.schema };
  for (const request of [null, {}, { jsonSchemas: "true" }])
    assert.deepEqual(await reflect(t, contract, request), [{ ...common, errors: { a: {}, b: {}, c: {} } }]);
  const data = { dataJsonSchema: { type: "string" } };
  assert.deepEqual(await reflect(t, contract, { jsonSchemas: true }), [
    { ...common, requestJsonSchema: { type: "string" }, errors: { a: data, b: data, c: {} } },
  ]);
});

test("reflection omits the schemas beyond 8 million characters", async (t) => {
  const large = validator("zod", { const: "x".repeat(100_000 - '{"const":""}'.length) });
  const methods = Array.from({ length: 82 }, (_, index) => [`get${index}`, unary(large, string)]);
  const described = await reflect(t, service("test.Wide", Object.fromEntries(methods)), { jsonSchemas: true });
  assert.equal(described.filter((method) => "requestJsonSchema" in method).length, 80);
});

test("reflection serves the server's statistics, and the health service can be turned off", async (t) => {
  const { transport } = await scriptedServer(t, { id: "a", reflection: true, health: false });
  assert.equal((transport.call(Reflection.methods.stats, {}).replied as { id: string }).id, "a");
  assert.equal(transport.call(Health.methods.check, {}).error?.code, "unimplemented");
});

test("a health check of a draining server gives no reason", async (t) => {
  const { server, transport } = await scriptedServer(t);
  await server.drain();
  assert.deepEqual(transport.call(Health.methods.check, {}).replied, {
    status: "draining",
    services: ["server.Scripts"],
  });
});

test("reflection describes a method's maxRequestBytes, but not its meta", async (t) => {
  const get = unary({ maxRequestBytes: 100, meta: { role: "admin" } });
  assert.deepEqual(await reflect(t, service("test.Shop", { get }), {}), [
    { name: "get", kind: "unary", idempotency: "none", maxRequestBytes: 100, errors: {} },
  ]);
});
