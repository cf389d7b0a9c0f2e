import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient } from "@pipit/client";
import { string, struct } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { dubbo } from "@pipit/dubbo";
import { createServer } from "@pipit/server";

const Cache = service("org.acme.Cache", { remove: unary(string, string), removeAll: unary(struct({}), string) });

for (const protocol of ["dubbo", "triple"] as const) {
  test(`a call without parameter types runs the overload with as many arguments, over ${protocol}`, async (t) => {
    const transport = dubbo({ protocol, overloads: { removeAll: "remove()" } });
    const server = createServer().handle(Cache, { remove: (key) => key, removeAll: () => "all" });
    const { port } = await server.listen({ transport });
    const client = createClient({ target: `127.0.0.1:${port}`, transport });
    t.after(() => Promise.all([client.close(), server.close({ graceMs: 0 })]));
    assert.equal(await client.service(Cache).remove("one"), "one");
    assert.equal(await client.service(Cache).removeAll({}), "all");
  });

  test(`a call without parameter types runs the overload that ignores its argument, over ${protocol}`, async (t) => {
    const overloads = { removeAll: "remove(java.lang.String)", remove: ["char"] };
    const server = createServer().handle(Cache, { remove: (key) => key, removeAll: () => "all" });
    const { port } = await server.listen({ transport: dubbo({ protocol, overloads }) });
    const client = createClient({ target: `127.0.0.1:${port}`, transport: dubbo({ protocol }) });
    t.after(() => Promise.all([client.close(), server.close({ graceMs: 0 })]));
    assert.equal(await client.service(Cache).remove("a reason"), "all");
  });
}
