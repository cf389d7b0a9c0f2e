// `z.void()` with a handwritten `.proto`, whose empty messages lack the marks that `pipit export` adds.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { createClient, createServer, memoryReplyStore, type Service, service, type Transport, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import * as z from "zod";

const proto = parseProto(`syntax = "proto3"; package test; import "google/protobuf/empty.proto";
  service Carts { rpc Clear(google.protobuf.Empty) returns (google.protobuf.Empty); } message Locked {}`);

async function connect<S extends Service>(t: TestContext, transport: Transport, contract: S, handlers: object) {
  const server = createServer({ replyStore: memoryReplyStore(), onError() {} }).handle(contract, handlers as never);
  const client = createClient({ target: `127.0.0.1:${(await server.listen({ transport })).port}`, transport });
  t.after(() => Promise.all([client.close({ graceMs: 0 }), server.close({ graceMs: 0 })]));
  return client.service(contract);
}

const Carts = service("test.Carts", {
  clear: unary(z.void(), z.void(), { idempotency: "once", errors: { locked: z.void() } }),
});

for (const [name, transport] of [
  ["gRPC", grpc({ proto })],
  ["Connect", http({ proto })],
] as const) {
  test(`z.void() stands for google.protobuf.Empty, also in a replayed reply [${name}]`, async (t) => {
    for (const reply of [undefined, {}]) {
      const requests: unknown[] = [];
      const carts = await connect(t, transport, Carts, {
        clear: (request: unknown) => (requests.push(request), reply),
      });
      const clear = () => carts.clear(undefined, { idempotencyKey: "k" });
      assert.deepEqual([await clear(), await clear(), requests], [undefined, undefined, [undefined]]);
    }
  });
}

test("z.void() stands for the empty message of a declared error", async (t) => {
  const clear = (_: unknown, context: { error(name: string): Error }) => Promise.reject(context.error("locked"));
  const carts = await connect(t, grpc({ proto }), Carts, { clear });
  await assert.rejects(carts.clear(), { error: "locked" });
});

test("undefined does not arrive as an empty message, unless its schema is void", async (t) => {
  const Optional = service("test.Carts", { clear: unary(z.object({}), z.object({}).optional()) });
  const carts = await connect(t, grpc({ proto }), Optional, { clear() {} });
  await assert.rejects(carts.clear({}), { code: "internal" });
});
