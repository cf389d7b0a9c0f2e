// In this folder because Bun and Deno run it, and each has its own node:http.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, service, string, unary } from "pipit";
import { http } from "pipit/http";

test("consecutive HTTP/1.1 calls share one connection", async () => {
  const Echo = service("test.Echo", { peer: unary(string, string) });
  await using server = createServer().handle(Echo, { peer: (_, { peer }) => peer.address });
  const { port } = await server.listen({ transport: http() });
  await using client = createClient({
    target: `127.0.0.1:${port}`,
    transport: http(),
    defaults: { timeoutMs: 60_000 },
  });
  const peers = new Set<string>();
  for (let i = 0; i < 3; i++) peers.add(await client.service(Echo).peer(""));
  assert.equal(peers.size, 1);
});
