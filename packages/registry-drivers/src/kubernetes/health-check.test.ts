import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { kubernetesRegistry } from "./index.ts";

test("the health check asks for /livez, which a busy API server does not queue", { timeout: 120_000 }, async (t) => {
  const api = createServer(({ url = "" }, response) => {
    if (url.includes("watch=1")) response.flushHeaders();
    else response.end(JSON.stringify({ kind: "EndpointSliceList", metadata: { resourceVersion: "1" }, items: [] }));
  }).listen(0, "127.0.0.1");
  await once(api, "listening");
  const clock = fakeClock();
  const server = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  const registry = kubernetesRegistry({ server, namespace: "shop", clock });
  t.after(async () => {
    await registry.close();
    api.close().closeAllConnections();
  });
  await registry.watch("quotes")[Symbol.asyncIterator]().next();
  // The first check is scheduled once the watch is open.
  while (!clock.due().includes(10_000)) await sleep(10, undefined, { signal: t.signal });
  const check = once(api, "request") as Promise<[IncomingMessage]>;
  await clock.advance(10_000);
  assert.equal((await check)[0].url, "/livez?exclude=etcd");
});
