// Everything in Pipit that sends requests with node:http or `fetch`, tried against real servers on loopback.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer, type RequestListener } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import {
  clientStream,
  createClient,
  createServer,
  Metadata,
  serverStream,
  service,
  string,
  struct,
  unary,
} from "pipit";
import type { Context, Registry, Transport } from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { etcdRegistry } from "pipit/registry/etcd";
import { kubernetesRegistry } from "pipit/registry/kubernetes";
import { parseThrift } from "pipit/thrift";
import { thriftHttp } from "pipit/thrift/http";
import { identity, trusting } from "../../../packages/transport-tcp/test/fixtures.ts";
import { collect } from "../../../packages/conformance/test/support/outcome.ts";

// The libraries are installed outside of the workspaces, so their types are not there.
// oxlint-disable-next-line typescript/no-explicit-any
export type Untyped = any;
export const load: (name: string) => Untyped = createRequire(join(process.env["INSTRUMENTATION"] as string, "x.js"));

const Text = struct({ text: string });
export const Echo = service("Echo", { say: unary(Text, string) });
const Streams = service("Streams", { spell: serverStream(string, string), join: clientStream(string, string) });
const idl = parseThrift("service Echo { string say(1: string text) }");
const defaults = { timeoutMs: 60_000 };

/** Starts a server. `calls` has the context of each call of `Echo.say`. */
export async function serve(t: TestContext, transport: Transport = http()) {
  const calls: Pick<Context, "metadata" | "peer">[] = [];
  const server = createServer().handle(Echo, {
    say({ text }, { metadata, peer }) {
      calls.push({ metadata, peer });
      return text;
    },
  });
  t.after(() => server.close({ graceMs: 0 }));
  const { port } = await server.listen({ transport });
  return { server, calls, url: `http://127.0.0.1:${port}` };
}

/** Creates a full client that is closed after the test. */
export function connect(t: TestContext, target: string, transport: Transport = http()) {
  const client = createClient({
    target,
    transport,
    defaults,
    retries: false,
    connection: { connectTimeoutMs: 60_000 },
  });
  t.after(() => client.close({ graceMs: 0 }));
  return client;
}

/** Tests that each client reaches its server while `library` observes the requests or passes them through. */
export function clientsWorkUnder(library: string): void {
  const transports = {
    "http()": ["http", http(), http()],
    "http() with TLS": ["https", http({ tls: identity("server") }), http({ tls: trusting })],
    "http() over HTTP/2": ["http", http(), http({ httpVersion: "2" })],
    "thriftHttp()": ["http", thriftHttp({ idl }), thriftHttp({ idl })],
  } as const;
  for (const [name, [scheme, listening, calling]] of Object.entries(transports)) {
    test(`${name} makes consecutive, concurrent and large calls under ${library}`, async (t) => {
      const { url, calls } = await serve(t, listening);
      const { say } = connect(t, url.replace("http", scheme), calling).service(Echo);
      for (const text of ["a", "b", "é".repeat(500_000), "c"]) {
        assert.equal(await say({ text }, { metadata: { "x-user": "ann" } }), text);
      }
      assert.equal(calls[0]?.metadata.get("x-user"), "ann");
      await say({ text: "" }, { metadata: new Metadata().append("cookie", "a=1").append("cookie", "b=2") });
      assert.equal(calls.at(-1)?.metadata.get("cookie"), "a=1; b=2");
      const texts = Array.from({ length: 8 }, (_, i) => String(i));
      assert.deepEqual(await Promise.all(texts.map((text) => say({ text }))), texts);
    });
  }

  test(`http() and the fetch client stream, and get errors, under ${library}`, async (t) => {
    const { server, url } = await serve(t);
    server.handle(Streams, {
      async *spell(text) {
        yield* text;
      },
      join: async (parts) => (await collect(parts)).items.join(""),
    });
    const client = connect(t, url);
    assert.equal(await client.service(Streams).join(["a", "b", "c"]), "abc");
    assert.equal(await createFetchClient(Echo, { url, ...defaults }).say({ text: "a" }), "a");
    const Absent = service("Absent", { say: unary(Text, string) });
    for (const [{ spell }, { say }] of [
      [client.service(Streams), client.service(Absent)],
      [createFetchClient(Streams, { url }), createFetchClient(Absent, { url, ...defaults })],
    ] as const) {
      assert.deepEqual((await collect(spell("abc"))).items, ["a", "b", "c"]);
      await assert.rejects(say({ text: "a" }), { code: "unimplemented", handled: "no" });
    }
  });

  test(`the Kubernetes registry lists and watches under ${library}`, async (t) => {
    const slice = (ip: string): object => ({
      metadata: { name: ip, resourceVersion: "2" },
      addressType: "IPv4",
      ports: [{ port: 1 }],
      endpoints: [{ addresses: [ip] }],
    });
    const server = await serveJson(t, ({ url = "", headers }, response) => {
      const list = { kind: "EndpointSliceList", metadata: { resourceVersion: "1" }, items: [slice("127.0.0.1")] };
      if (headers.authorization !== "Bearer t") response.writeHead(401).end();
      else if (!url.includes("watch=")) response.end(JSON.stringify(list));
      else response.write(`${JSON.stringify({ type: "ADDED", object: slice("127.0.0.2") })}\n`);
    });
    await untilTwoInstances(t, kubernetesRegistry({ server, token: "t", namespace: "default" }));
  });

  test(`the etcd registry registers, lists and watches under ${library}`, async (t) => {
    const kvs: unknown[] = [];
    const endpoint = await serveJson(t, (request, response) => {
      void request.toArray().then((body) => {
        if (request.url === "/v3/kv/put") kvs.push(JSON.parse(Buffer.concat(body).toString()));
        if (request.url === "/v3/watch")
          response.write(`${JSON.stringify({ result: { events: [{ kv: kvs[1] }] } })}\n`);
        else response.end(JSON.stringify({ ID: "1", header: { revision: "1" }, kvs: kvs.slice(0, 1) }));
      });
    });
    const writer = etcdRegistry({ endpoints: [endpoint] });
    for (const id of ["a", "b"]) await writer.register({ service: "echo", id, host: "127.0.0.1", port: 1 });
    await untilTwoInstances(t, etcdRegistry({ endpoints: [endpoint] }));
    await writer.close();
  });
}

async function serveJson(t: TestContext, listener: RequestListener): Promise<string> {
  const server = createHttpServer(listener);
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Waits for the instance that the server lists, and the one that it reports in a watch. */
async function untilTwoInstances(t: TestContext, registry: Registry): Promise<void> {
  for await (const { instances } of registry.watch("echo", { signal: t.signal })) if (instances.length === 2) break;
  await registry.close();
}
