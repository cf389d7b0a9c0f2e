import assert from "node:assert/strict";
import { test } from "node:test";
import { simulatedNetwork, virtualClock } from "@pipit/simulation";
import { bytes, createClient, createServer, i32, serverStream, service, unary } from "pipit";
import { protocols } from "../../../packages/conformance/test/support/protocols.ts";

const Files = service("test.Files", {
  get: unary(i32, bytes),
  put: unary(bytes, i32),
  list: serverStream(i32, bytes),
});

for (const direction of ["get", "put"] as const) {
  test(`long messages and streams make progress while short calls of ${direction} fill a slow link`, async () => {
    const clock = virtualClock();
    const network = simulatedNetwork({ clock, latencyMs: 10, bytesPerSecond: 1_000_000 });
    const transportOf = (host: string) => protocols.native.transport(network.host(host));
    const server = createServer({ clock }).handle(Files, {
      get: (size) => new Uint8Array(size),
      put: ({ length }) => length,
      list: (count) => Array.from({ length: count }, () => new Uint8Array(10_000)),
    });
    const { host, port } = await clock.runUntil(server.listen({ transport: transportOf("server") }));
    const client = createClient({ target: `${host}:${port}`, clock, transport: transportOf("client") });
    const files = client.service(Files);
    const transfer = (size: number) => (direction === "get" ? files.get(size) : files.put(new Uint8Array(size)));

    const done = new AbortController();
    const workers = Array.from({ length: 32 }, async () => {
      while (!done.signal.aborted) await transfer(50_000);
    });
    await clock.advance(3000);
    async function countItems(): Promise<number> {
      let count = 0;
      for await (const _ of files.list(40, { timeoutMs: 20_000 })) count++;
      return count;
    }
    const [count] = await clock.runUntil(Promise.all([countItems(), transfer(200_000)]));
    assert.equal(count, 40);

    done.abort();
    await clock.runUntil(Promise.all(workers));
    await clock.runUntil(Promise.all([client.close(), server.close()]));
  });
}
