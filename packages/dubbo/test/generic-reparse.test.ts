// Runs in its own process: it reports a full heap, which the whole process remembers.
import assert from "node:assert/strict";
import { test } from "node:test";
import v8 from "node:v8";
import { createClient } from "@pipit/client";
import { any, string } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { dubbo } from "@pipit/dubbo";
import { createServer } from "@pipit/server";

const name = "org.acme.Types";
const methods = { typeOf: unary(any, string) };
const idl = { format: "java", files: { [name]: JSON.stringify({ typeOf: "typeOf(java.lang.Object)" }) } };

test("a generic call's arguments over Triple do not change their type when the heap fills", async (t) => {
  const server = createServer().handle(service(name, methods, { idl }), { typeOf: (value) => typeof value });
  const { port } = await server.listen({ transport: dubbo() });
  const client = createClient({ target: `127.0.0.1:${port}`, transport: dubbo() });
  t.after(() => Promise.all([client.close(), server.close({ graceMs: 0 })]));
  const types = client.service(service(name, methods));
  assert.equal(await types.typeOf(5n), "number");

  const heap = v8.getHeapStatistics();
  t.mock.method(v8, "getHeapStatistics", () => ({ ...heap, used_heap_size: heap.heap_size_limit / 3 }));
  // The heap is sampled after each decoded megabyte.
  await types.typeOf(Array.from({ length: 100_000 }, () => "a"));
  assert.equal(await types.typeOf(5n), "number");
});
