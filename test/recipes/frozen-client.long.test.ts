// Runs in its own process: it blocks the event loop.
// The client that docs/frameworks.md recommends for frozen functions.
import assert from "node:assert/strict";
import { once } from "node:events";
import * as net from "node:net";
import { test } from "node:test";
import { createClient, createServer, service, string, unary } from "pipit";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock } from "../../tooling/manual.ts";
import { failure } from "../../packages/conformance/test/support/outcome.ts";
import { connect, type Untyped } from "./support.ts";

const Shop = service("example.Shop", { buy: unary(string, string, { timeoutMs: 60_000 }) });

test("after a freeze, the first call avoids a connection that a proxy has forgotten, unlike a default client's", async (t) => {
  const server = createServer().handle(Shop, { buy: (item) => item });
  t.after(() => server.close({ graceMs: 0 }));
  const { port } = await server.listen();
  const known = new Set<net.Socket>();
  const proxy = net.createServer((socket) => {
    known.add(socket);
    const upstream = net.connect(port, "127.0.0.1").on("error", () => socket.destroy());
    upstream.pipe(socket).on("error", () => upstream.destroy());
    socket.on("data", (bytes) => (known.has(socket) ? upstream.write(bytes) : socket.resetAndDestroy()));
  });
  t.after(() => proxy.close());
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const target = `127.0.0.1:${(proxy.address() as net.AddressInfo).port}`;

  const code = codeBlock("docs/frameworks.md", "idleTimeoutMs");
  const { client } = await importCode<Untyped>(code, { given: { createClient, target }, exports: ["client"] });
  t.after(() => client.close({ graceMs: 0 }));
  const [printed, plain] = [client.service(Shop), connect(t, target).service(Shop)];
  await Promise.all([printed.buy("tea"), plain.buy("tea")]);

  // No timer runs between the freeze and the next calls.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2000);
  known.clear();
  const [reply, error] = await Promise.all([printed.buy("jam"), failure(plain.buy("jam"))]);
  assert.deepEqual([reply, error.code], ["jam", "unavailable"]);
});
