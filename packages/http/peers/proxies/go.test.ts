// Request streams through Go's reverse proxy, whose HTTP/1.1 server discards request data once the response has begun.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { RpcError } from "@pipit/core";
import { startPeer } from "../../../grpc/peers/peer-process.ts";
import { ReverseProxy } from "../../../grpc/peers/proxies/proxies.ts";
import { allRows, assertIntact, callRows, serveRows } from "./rows.ts";

/** Starts the proxy in front of a port, and returns its own. */
async function startGo(t: TestContext, backend: number, ...flags: string[]): Promise<number> {
  const proxy = await startPeer(process.env["GO_PROXY"] as string, [`-backend=${backend}`, ...flags]);
  t.after(() => proxy.stop());
  return Number(proxy.address.split(":").at(-1));
}

for (const httpVersion of ["1.1", "2"] as const) {
  test(`all items arrive over HTTP/${httpVersion}`, async (t) => {
    const calls = callRows(t, `127.0.0.1:${await startGo(t, await serveRows(t))}`, httpVersion);
    for (let round = 0; round < 5; round++) await assertIntact(calls);
  });
}

test("over HTTP/1.1, all items arrive if the proxy enables full duplex", async (t) => {
  await assertIntact(callRows(t, `127.0.0.1:${await startGo(t, await serveRows(t), "-full-duplex")}`, "1.1"));
});

// nginx does not pass `Connection: close` on, so Go's proxy drops items. Since Go 1.27, it then closes the connection.
for (const method of ["echo", "save"] as const) {
  test(`${method}: behind nginx, a call that loses items fails, and its handler does not complete`, async (t) => {
    const completed: (readonly number[])[] = [];
    const go = await startGo(t, await serveRows(t, (rows) => completed.push(rows)));
    await using nginx = await ReverseProxy.start("HTTP/1.1 load balancer", [go, go]);
    const call = callRows(t, `127.0.0.1:${nginx.ports.plain}/rpc`, "1.1")[method];
    // Two of the proxy's goroutines race for each chunk, so it may also lose nothing.
    for (let round = 0; round < 100; round++) {
      const outcome = await call().catch((error: unknown) => error);
      for (const rows of completed) assert.deepEqual(rows, allRows);
      if (outcome instanceof RpcError) return assert.match(outcome.code, /^(unavailable|data_loss)$/);
      assert.deepEqual(outcome, allRows);
    }
    assert.fail("No call lost items");
  });
}
