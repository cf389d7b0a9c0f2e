// timeout.test.ts
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, service } from "pipit";
import { fakeClock, memory } from "pipit/testing";
import { Shop } from "./contract.ts";

test("a hanging lookup times out", async () => {
  const [clock, transport] = [fakeClock(), memory()];
  const Lookup = service(Shop.name, { product: Shop.methods.product });
  const server = createServer({ clock }).handle(Lookup, {
    product: () => new Promise<never>(() => {}),
  });
  await server.listen({ transport });
  const client = createClient({ target: transport.address, transport, clock });

  const call = client.service(Shop).product({ name: "tea" });
  await assert.rejects(clock.runUntil(call), { code: "deadline_exceeded" });
});
