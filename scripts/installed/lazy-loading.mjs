// Runs in a project that has `pipit`. The tests share one process, so their order matters.
import assert from "node:assert/strict";
import { renameSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, join } from "node:path";
import { test } from "node:test";
import * as p from "pipit";
import { grpc } from "pipit/grpc";

const require = createRequire(import.meta.url);
const folder = join(dirname(require.resolve("pipit")), "chunks");
const loadedChunks = () =>
  Object.keys(require.cache)
    .filter((file) => file.startsWith(folder))
    .map((file) => basename(file).replace(/-.{8}\.cjs$/, ""));

const Text = p.struct({ text: p.string });
const Echo = p.service("Echo", { echo: p.unary(Text, Text) });
const proto = "echo.proto";
writeFileSync(proto, 'syntax = "proto3"; message T { string text = 1; } service Echo { rpc Echo (T) returns (T); }');

async function connect(t, transport) {
  const server = p.createServer().handle(Echo, { echo: (request) => request });
  const { port } = await server.listen({ transport });
  const client = p.createClient({ target: `127.0.0.1:${port}`, transport });
  t.after(() => client.close().then(() => server.close()));
  return async (count) => {
    for (let i = 0; i < count; i++) {
      assert.deepEqual(await client.service(Echo).echo({ text: `${i}` }, { timeoutMs: 120_000 }), { text: `${i}` });
    }
  };
}

test("the client and the server load on first use, and the first gRPC reply needs nothing else", async (t) => {
  assert.deepEqual(new Set(loadedChunks()), new Set(["grpc", "main"]));
  await p.createServer().close();
  assert.deepEqual(new Set(loadedChunks()), new Set(["grpc", "main", "server"]));
  await (await connect(t, grpc({ proto })))(1);
  assert.deepEqual(new Set(loadedChunks()), new Set(["client", "grpc", "main", "server"]));
});

test("calls succeed while the code generators cannot be loaded, which is tried again later", async (t) => {
  const calls = [await connect(t, grpc({ proto })), await connect(t, p.tcp())];
  const generators = () => loadedChunks().filter((name) => name.startsWith("compile"));
  renameSync(folder, `${folder}-gone`);
  try {
    for (const call of calls) await call(100);
  } finally {
    renameSync(`${folder}-gone`, folder);
  }
  assert.deepEqual(generators(), []);
  for (const call of calls) await call(100);
  assert.deepEqual(new Set(generators()), new Set(["compile", "compile-decoder", "compile-encoder"]));
});

test("registries, TLS and reflection load on first use", async () => {
  for (const registry of [p.memoryRegistry(), p.staticRegistry({}), p.dnsRegistry()]) await registry.close();
  const gossip = p.gossipRegistry();
  assert.equal((await gossip.open()).host, "127.0.0.1");
  await gossip.close();
  await assert.rejects(p.createServer().listen({ transport: p.tcp({ tls: true }) }), /tls.cert and tls.key/);
  grpc({ proto, reflection: true });
  assert.ok(loadedChunks().includes("reflection"));
});

test("stack traces have the names of functions and private methods", () => {
  const bytes = new Uint8Array([9]);
  assert.throws(
    () => p.string.decode(bytes),
    ({ stack }) => /interpretDecode[^]*#read[^]*SchemaCodec\.decode/.test(stack),
  );
});
