// Runs in a project that has `pipit`. After the imports, Pipit's files are moved away, as a deployment may do.
import assert from "node:assert/strict";
import { renameSync, writeFileSync } from "node:fs";
import { after, test } from "node:test";
import * as p from "pipit";
import { grpc } from "pipit/grpc";

renameSync("node_modules/pipit", "pipit-moved");
after(() => renameSync("pipit-moved", "node_modules/pipit"));

const Text = p.struct({ text: p.string });
const Echo = p.service("Echo", { echo: p.unary(Text, Text) });
const proto = "echo.proto";
writeFileSync(proto, 'syntax = "proto3"; message T { string text = 1; } service Echo { rpc Echo (T) returns (T); }');

test("clients and servers work, also once their codecs are compiled", async (t) => {
  for (const transport of [undefined, grpc({ proto, reflection: true })]) {
    const server = p.createServer().handle(Echo, { echo: (request) => request });
    const { port } = await server.listen({ transport });
    const client = p.createClient({ target: `127.0.0.1:${port}`, transport });
    t.after(() => client.close().then(() => server.close()));
    for (let i = 0; i < 200; i++) {
      assert.deepEqual(await client.service(Echo).echo({ text: `${i}` }, { timeoutMs: 120_000 }), { text: `${i}` });
    }
  }
});

test("registries and TLS work", async () => {
  for (const registry of [p.memoryRegistry(), p.staticRegistry({}), p.dnsRegistry()]) await registry.close();
  const gossip = p.gossipRegistry();
  assert.equal((await gossip.open()).host, "127.0.0.1");
  await gossip.close();
  await assert.rejects(p.createServer().listen({ transport: p.tcp({ tls: true }) }), /tls.cert and tls.key/);
});

test("stack traces have the names of functions and private methods", () => {
  assert.throws(
    () => p.string.decode(new Uint8Array([9])),
    ({ stack }) => /interpretDecode[^]*#read[^]*SchemaCodec\.decode/.test(stack),
  );
});
