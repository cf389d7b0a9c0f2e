import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, type PipitClient, RpcError } from "pipit";
import { memory } from "pipit/testing";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";

test("the stack of an error has the line that awaited the call, also with hedges and interceptors, and for streams", async () => {
  const fail = (): never => {
    throw new RpcError("not_found", "No order 7");
  };
  const link = memory();
  const server = createServer().handle(Probe, { safe: fail, items: fail } as never);
  await server.listen({ transport: link });
  const at = { target: link.address, transport: link };
  const clients = {
    plain: createClient(at),
    hedged: createClient({ ...at, hedge: { initialDelayMs: 1000 } }),
    limited: createClient({ ...at, concurrency: { max: 1 } }),
    intercepted: createClient(at).use(async (request, next) => next(request)),
  };
  async function findOrder(client: PipitClient): Promise<unknown> {
    return await client.call(Probe.methods.safe, { text: "" });
  }
  async function readOrders(client: PipitClient): Promise<void> {
    for await (const _ of client.call(Probe.methods.items, { text: "" }));
  }
  for (const [name, client] of Object.entries(clients)) {
    for (const call of [findOrder, readOrders]) {
      const { stack = "" } = await failure(call(client));
      assert.match(stack, /^RpcError: No order 7 \(/);
      const frames = stack.split("\n").filter((line) => /^ +at /.test(line) && !/node:|packages.client/.test(line));
      assert.match(String(frames[0]), new RegExp(`^ +at async ${call.name} `), name);
    }
    await client.close();
  }
  await server.close();
});
