// A quiet stream outlives the default idle timeouts of nginx (60 s) and Bun (10 s).
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { createClient } from "@pipit/client";
import { http } from "@pipit/http";
import { createFetchClient } from "@pipit/http/client";
import { installedTool } from "../../../../tooling/tools.ts";
import { ReverseProxy } from "../../../../packages/grpc/peers/proxies/proxies.ts";
import { Quiet, quietServer } from "./programs/quiet-server.ts";

async function collect(items: AsyncIterable<string>): Promise<string[]> {
  const list: string[] = [];
  for await (const item of items) list.push(item);
  return list;
}

/** Both clients get every item, whereas a client that does not ask for heartbeats is cut off. */
async function assertSurvives(url: string, quietMs: number): Promise<void> {
  await using client = createClient({ target: url, transport: http() });
  const withoutAsking = (to: string, init: RequestInit): Promise<Response> => {
    const headers = new Headers(init.headers);
    headers.delete("pipit-heartbeat");
    return fetch(to, { ...init, headers });
  };
  const cut = collect(createFetchClient(Quiet, { url, fetch: withoutAsking }).watch(quietMs));
  const [overFetch, overHttp] = await Promise.all([
    collect(createFetchClient(Quiet, { url }).watch(quietMs)),
    collect(client.service(Quiet).watch(quietMs)),
    assert.rejects(cut, { code: "unavailable" }),
  ]);
  assert.deepEqual(overFetch, ["first", "second"]);
  assert.deepEqual(overHttp, ["first", "second"]);
}

describe("quiet streams", { concurrency: true }, () => {
  test("behind nginx with gzip", async () => {
    await using server = quietServer();
    const { port } = await server.listen({ transport: http() });
    const withDefaultTimeout = (config: string): string => config.replace("proxy_read_timeout 1h;", "");
    await using proxy = await ReverseProxy.start("HTTP/1.1 load balancer", [port, port], withDefaultTimeout);
    const url = `http://127.0.0.1:${proxy.ports.plain}/rpc`;
    await using probe = createClient({ target: url, transport: http() });
    await collect(probe.service(Quiet).watch(0, { waitForReady: true }));
    await assertSurvives(url, 70_000);
  });

  test("in Bun.serve", async (t) => {
    const binary = join(await installedTool("bun", "1"), "../.bin/bun");
    const program = fileURLToPath(new URL("programs/quiet-bun.ts", import.meta.url));
    const bun = spawn(binary, ["--conditions=pipit-source", program], { stdio: ["ignore", "pipe", "inherit"] });
    t.after(() => bun.kill());
    const [port] = (await once(bun.stdout, "data")) as [Buffer];
    await assertSurvives(`http://127.0.0.1:${Number(port.toString())}`, 30_000);
  });
});
