import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, serverStream, service, string, u32 } from "pipit";

test("more small items than a function takes arguments can wait behind compressed ones", async () => {
  const Log = service("load.Log", { read: serverStream(u32, string, { compress: true }) });
  const lineOf = (index: number) => (index % 200_000 < 50 ? "a".repeat(2000) : String(index % 100));
  await using server = createServer().handle(Log, {
    *read(count) {
      for (let index = 0; index < count; index++) yield lineOf(index);
    },
  });
  const { port } = await server.listen();
  await using client = createClient({ target: `127.0.0.1:${port}`, limits: { streamWindowBytes: 16 << 20 } });
  let count = 0;
  for await (const line of client.service(Log).read(400_000)) assert.equal(line, lineOf(count++));
  assert.equal(count, 400_000);
});
