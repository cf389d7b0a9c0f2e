import assert from "node:assert/strict";
import { test } from "node:test";
import { systemClock } from "@pipit/core";
import { createClient, createServer, service, u32, unary } from "pipit";

test("a native call's deadline costs the server no further read of its clock", async (t) => {
  const Echo = service("test.Echo", { echo: unary(u32, u32) });
  const now = t.mock.fn(() => systemClock.now());
  const server = createServer({ clock: { ...systemClock, now }, overloadProtection: false });
  t.after(() => server.close({ graceMs: 0 }));
  const { port } = await server.handle(Echo, { echo: (value) => value }).listen({ host: "127.0.0.1" });
  const client = createClient({ target: `127.0.0.1:${port}` });
  t.after(() => client.close());
  const { echo } = client.service(Echo);
  await echo(0);
  now.mock.resetCalls();
  await Promise.all(Array.from({ length: 500 }, (_, index) => echo(index, { timeoutMs: 600_000 })));
  assert.ok(now.mock.callCount() < 250, `${now.mock.callCount()} reads`);
});
