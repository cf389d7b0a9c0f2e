// Which servers need the option `replyStore`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, forward, memoryReplyStore, service, string, u32, unary } from "pipit";
import { systemClock } from "@pipit/core";
import { memory } from "pipit/testing";

const Shop = service("t.Shop", { buy: unary(string, u32, { idempotency: "once" }), price: unary(string, u32) });
const refusal = { name: "TypeError", message: /t\.Shop\/buy needs the server option replyStore.*memoryReplyStore\(\)/ };

test("a server without replyStore refuses the handler of a once method, and stays as it was", () => {
  for (const replyStore of [undefined, null as never]) {
    const server = createServer({ replyStore });
    assert.throws(() => server.handle(Shop, { buy: () => 1, price: () => 2 }), refusal);
    server.handle(Shop, { price: () => 2 } as never);
  }
});

test("a gateway needs no replyStore, unless it has a once handler of its own", async () => {
  let orders = 0;
  const transport = memory();
  await using backend = createServer({ replyStore: memoryReplyStore() });
  const { port } = await backend.handle(Shop, { buy: () => ++orders, price: () => 2 }).listen({ transport });
  await using toBackend = createClient({ target: `memory:${port}`, transport, retry: { sharedReplyStore: true } });
  const handlers = forward(toBackend, Shop);
  assert.throws(() => createServer().handle(Shop, { ...handlers, buy: (...args) => handlers.buy(...args) }), refusal);

  await using gateway = createServer().handle(Shop, { ...handlers, price: () => 3 });
  await using client = createClient({ target: `memory:${(await gateway.listen({ transport })).port}`, transport });
  const buy = (idempotencyKey: string) => client.service(Shop).buy("tea", { idempotencyKey });
  assert.deepEqual(await Promise.all([buy("a"), buy("a"), buy("b")]), [1, 1, 2]);
  assert.equal(await buy("a"), 1);
});

test("a gateway needs a replyStore if it declares once for a backend whose contract does not", async () => {
  const Plain = service("t.Shop", { buy: unary(string, u32), price: unary(string, u32) });
  let orders = 0;
  const transport = memory();
  await using backend = createServer().handle(Plain, { buy: () => ++orders, price: () => 2 });
  await using toBackend = createClient({ target: `memory:${(await backend.listen({ transport })).port}`, transport });
  const handlers = forward(toBackend, Plain);
  assert.throws(() => createServer().handle(Shop, handlers), refusal);

  await using gateway = createServer({ replyStore: memoryReplyStore() }).handle(Shop, handlers);
  await using client = createClient({ target: `memory:${(await gateway.listen({ transport })).port}`, transport });
  const buy = () => client.service(Shop).buy("tea", { idempotencyKey: "a" });
  assert.deepEqual([await buy(), await buy()], [1, 1]);
});

test("a memory store expires its replies by its server's clock", async () => {
  let nowMs = 0;
  const clock = { ...systemClock, now: () => nowMs };
  let orders = 0;
  const transport = memory();
  await using server = createServer({ clock, replyStore: memoryReplyStore() });
  const { port } = await server.handle(Shop, { buy: () => ++orders, price: () => 2 }).listen({ transport });
  await using client = createClient({ target: `memory:${port}`, transport, clock });
  const buy = () => client.service(Shop).buy("tea", { idempotencyKey: "cart-1" });
  assert.deepEqual([await buy(), await buy()], [1, 1]);
  nowMs += 600_001;
  assert.equal(await buy(), 2);
});
