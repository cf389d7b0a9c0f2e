import assert from "node:assert/strict";
import { type ChildProcess, fork } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { createClient, type RpcError, tcp } from "pipit";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { startEnvoy } from "../../../../../tooling/envoy.ts";
import { freePort } from "../../../../../tooling/free-port.ts";
import { until } from "../../../../../tooling/until.ts";
import { polling } from "../../../../../packages/grpc/peers/proxies/load.ts";
import { inboundConfig, manualConfig, outboundConfig } from "./configurations.ts";
import { type Action, maxConcurrentCalls, proto, Shop } from "./shop.ts";

export const protocols = ["gRPC", "Connect", "Connect/h2", "fetch", "native"] as const;
export type Protocol = (typeof protocols)[number];

/** A call, and its result once it has ended. */
export interface Call {
  readonly id: string;
  readonly protocol: Protocol;
  readonly method: "once" | "none" | "safe";
  readonly result: Promise<{ readonly server?: string; readonly error?: RpcError }>;
}

export type Deployment = Awaited<ReturnType<typeof deploy>>;

const timeoutMs = 120_000;

/**
 * Runs three server processes behind one address, until the test ends.
 *
 * @param istioPolicy imitates Istio with this `retry_on`. Default: the manual's configuration
 */
export async function deploy(t: TestContext, istioPolicy?: string) {
  const folder = mkdtempSync(join(tmpdir(), "pipit-envoy-"));
  const runsFile = join(folder, "runs");
  // A bundle starts much faster than the sources.
  const program = join(folder, "server.mjs");
  const entryPoints = [fileURLToPath(new URL("programs/server.ts", import.meta.url))];
  await build({
    entryPoints,
    outfile: program,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    conditions: ["pipit-source"],
  });
  const ports = [await freePort(), await freePort(), await freePort()];

  async function startServer(port: number): Promise<ChildProcess> {
    const child = fork(program, [String(port), runsFile], { execArgv: [] });
    t.after(() => void child.kill("SIGKILL"));
    const [message] = await Promise.race([once(child, "message"), once(child, "exit")]);
    assert.equal(message, "ready");
    return child;
  }

  async function startProxy(configure: (port: number) => string): Promise<number> {
    const port = await freePort();
    const envoy = await startEnvoy(configure(port));
    t.after(() => envoy.stop());
    return port;
  }

  async function startProxies(): Promise<number> {
    if (istioPolicy === undefined) return startProxy((port) => manualConfig(port, ports));
    const sidecars = await Promise.all(ports.map((server) => startProxy((port) => inboundConfig(port, server))));
    return startProxy((port) => outboundConfig(port, sidecars, istioPolicy));
  }

  const servers = await Promise.all(ports.map(startServer));
  const target = `127.0.0.1:${await startProxies()}`;
  t.after(() => rmSync(folder, { recursive: true, force: true }));

  function connect(transport: ReturnType<typeof tcp>, address = target) {
    // Many calls fail on purpose, and the others must still reach Envoy.
    const client = createClient({ target: address, transport, breaker: false, defaults: { timeoutMs } });
    t.after(() => client.close());
    return client.service(Shop);
  }

  const shops = {
    gRPC: connect(grpc({ proto })),
    Connect: connect(http()),
    "Connect/h2": connect(http({ httpVersion: "2" })),
    fetch: createFetchClient(Shop, { url: `http://${target}`, timeoutMs }),
    native: connect(tcp()),
  };

  function call(protocol: Protocol, method: Call["method"], action: Action, signal?: AbortSignal): Call {
    const id = randomUUID();
    const result = shops[protocol][method]({ id, action }, { signal }).catch((error: RpcError) => ({ error }));
    return { id, protocol, method, result };
  }

  /** The process ids of the servers that have run each call. */
  function runs(): Map<string, string[]> {
    const byCall = new Map<string, string[]>();
    for (const [, id = "", pid = ""] of readFileSync(runsFile, "utf8").matchAll(/(.+) (\d+)\n/g)) {
      byCall.set(id, [...(byCall.get(id) ?? []), pid]);
    }
    return byCall;
  }

  const pids = (): string[] => servers.map(({ pid }) => String(pid));

  async function untilAllServe(): Promise<void> {
    const seen = new Set<string | undefined>();
    await until(async () => {
      seen.add((await call("gRPC", "safe", "reply").result).server);
      return pids().every((pid) => seen.has(pid));
    }, polling);
  }

  /** Ends a server, and waits until Envoy uses its successor. */
  async function restart(pid: string, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const index = pids().indexOf(pid);
    const server = servers[index] as ChildProcess;
    server.kill(signal);
    await once(server, "exit");
    servers[index] = await startServer(ports[index] as number);
    await untilAllServe();
  }

  /** Takes every concurrency slot of the first `count` servers while `use` runs. */
  async function whileFull(count: number, use: () => Promise<void>): Promise<void> {
    const controller = new AbortController();
    for (const port of ports.slice(0, count)) {
      const id = randomUUID();
      // One connection gets only its fair share of the slots.
      await until(() => {
        const shop = connect(tcp(), `127.0.0.1:${port}`);
        const free = maxConcurrentCalls - (runs().get(id)?.length ?? 0);
        for (let i = 0; i < free; i++) shop.none({ id, action: "hang" }, { signal: controller.signal }).catch(() => {});
        return free === 0;
      }, polling);
    }
    await use().finally(() => controller.abort());
    await untilAllServe();
  }

  await untilAllServe();
  return { shops, call, runs, pids, restart, whileFull };
}
