import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { createClient, createServer, oneway, optional, type Service, service, string, struct, u32, unary } from "pipit";
import { memory } from "pipit/testing";

/* A server adds a service after a client has got `unimplemented` for it. */

const Text = struct({ text: string });
const Orders = service("late.Orders", { add: unary(Text, Text) });
const Plugin = service("late.Plugin", { run: unary(Text, Text), tell: oneway(Text) });

/** Probes `Plugin`, and then adds its version `added`. Without retries, a drain would fail the calls in transit. */
async function addLate(t: TestContext, added: Service, retries: boolean) {
  const transport = memory();
  const told: string[] = [];
  const server = createServer().handle(Orders, { add: (request) => request });
  await server.listen({ transport });
  const client = createClient({ target: transport.address, transport, retries });
  t.after(() => Promise.all([client.close(), server.close()]));
  await client.service(Plugin).tell({ text: "early" });
  await assert.rejects(client.service(Plugin).run({ text: "" }), { code: "unimplemented" });
  const handlers = {
    run: ({ text }: { text: string }) => ({ text, count: 1 }),
    tell: ({ text }: { text: string }) => void told.push(text),
  };
  server.handle(added, handlers as never);
  return { plugin: client.service(Plugin), orders: client.service(Orders), told };
}

function pluginWith(run: Service["methods"][string]): Service {
  return service("late.Plugin", { run, tell: oneway(Text) } as never);
}

for (const [name, added] of Object.entries({
  "the same contract": Plugin,
  "another request schema": pluginWith(unary(struct({ tone: optional(string), text: string }), Text)),
})) {
  test(`a late service with ${name} is served on the client's connection`, async (t) => {
    const { plugin, orders, told } = await addLate(t, added, false);
    const results = await Promise.all([
      plugin.tell({ text: "a" }),
      plugin.run({ text: "b" }),
      orders.add({ text: "c" }),
    ]);
    assert.deepEqual([results, told], [[undefined, { text: "b" }, { text: "c" }], ["a"]]);
  });
}

test("a late service that is incompatible fails only its own calls", async (t) => {
  const { plugin, orders } = await addLate(t, pluginWith(unary(struct({ text: u32 }), Text)), false);
  t.mock.method(process, "emitWarning", () => undefined);
  await Promise.all([
    assert.rejects(plugin.run({ text: "" }), { code: "failed_precondition" }),
    orders.add({ text: "" }),
  ]);
});

test("a late service with another reply schema is served on a new connection", async (t) => {
  const { plugin } = await addLate(t, pluginWith(unary(Text, struct({ count: u32, text: string }))), true);
  assert.deepEqual(await plugin.run({ text: "a" }), { text: "a" });
});

test("a connection keeps only 64 KiB of the schemas of missing methods, and reconnects for later ones", async (t) => {
  const Wide = struct({ text: string, ["a".repeat(200)]: optional(string) });
  const probed = Array.from({ length: 400 }, (_, i) => service(`late.S${i}`, { run: unary(Wide, Text) }));
  const Last = probed.at(-1) as Service;
  const transport = memory();
  const server = createServer();
  await server.listen({ transport });
  const client = createClient({ target: transport.address, transport, retries: false });
  t.after(() => Promise.all([client.close(), server.close()]));
  const run = ({ methods }: Service) => client.call(methods["run"] as typeof Plugin.methods.run, { text: "" });
  for (const contract of probed) await assert.rejects(run(contract), { code: "unimplemented" });
  server.handle(Last, { run: () => ({ text: "a" }) } as never);
  await assert.rejects(run(Last), { code: "unavailable" });
  assert.deepEqual(await run(Last), { text: "a" });
});
