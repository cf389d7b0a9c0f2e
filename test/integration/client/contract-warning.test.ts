// A client warns about a server whose contract is incompatible, since retries would hide it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, optional, RpcError, service, string, struct, unary } from "pipit";
import { roundRobin } from "pipit/balancer";

const Old = service("shop.Quotes", { price: unary(struct({ sku: string }), string) });
const Compatible = service(Old.name, { price: unary(struct({ sku: string, currency: optional(string) }), string) });
const Incompatible = service(Old.name, { price: unary(struct({ sku: string, currency: string }), string) });

test("a client warns once about an incompatible server, and not about a handler's failed_precondition", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => {});
  const price = ({ sku }: { sku: string }): string => {
    if (sku === "") throw new RpcError("failed_precondition", "Not for sale", { handled: "no" });
    return "1";
  };
  const servers = [createServer().handle(Incompatible, { price }), createServer().handle(Compatible, { price })];
  const target = await Promise.all(servers.map(async (server) => `127.0.0.1:${(await server.listen()).port}`));
  const client = createClient({ target, balancer: roundRobin, defaults: { timeoutMs: 60_000 } });
  t.after(() => Promise.all([client, ...servers].map((each) => each.close())));
  for (let count = 0; count < 10; count++) assert.equal(await client.service(Old).price({ sku: "a" }), "1");
  await assert.rejects(client.service(Old).price({ sku: "" }), /Not for sale/);
  assert.equal(warn.mock.callCount(), 1);
  const expected = new RegExp(`shop.Quotes/price at ${target[0]} is incompatible.*currency`);
  assert.match(String(warn.mock.calls[0]?.arguments[0]), expected);
});
