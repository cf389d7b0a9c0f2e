/** Generates the contract of the 300 methods, and starts a server and its load. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { root } from "../../../tooling/repository.ts";
import { nodePrograms } from "../install.ts";
import type { Setup } from "../measure.ts";
import { node, nodeFolder, start } from "../systems.ts";
import type { Load, SystemName } from "../workloads.ts";
import { connect, loadContract, transportOf } from "./contract.ts";
import { exchangesOf, methods } from "./methods.ts";
import { goSource, protoSource } from "./sources.ts";
import { exchanges, type Mix, orders } from "./traffic.ts";

/** A server of the 300 methods. */
export interface ManyServer extends Partial<Load> {
  readonly system: SystemName;
}

const proto = write("many.proto", protoSource);
const goSources = [proto, write("handlers.go", goSource)];
const exchangesPath = write("exchanges.json", JSON.stringify(exchanges));
generateContract(root, nodeFolder);

function write(name: string, text: string): string {
  const path = join(nodeFolder, "many", name);
  writeFileSync(path, text);
  return path;
}

function contractIn(folder: string): string {
  return join(folder, "many/many.gen.mjs");
}

function generateContract(checkout: string, folder: string): void {
  const source = join(folder, "many/many.gen.ts");
  execFileSync(node, [join(checkout, "packages/pipit/dist/cli.js"), "generate", proto, "--out", source]);
  buildSync({ entryPoints: [source], outfile: contractIn(folder), format: "esm" });
}

/** Returns a folder with the programs for another built checkout, and with the contract that its generator writes. */
export async function programsOf(checkout: string): Promise<string> {
  const folder = await nodePrograms(checkout);
  generateContract(checkout, folder);
  return folder;
}

/** Starts a server from `folder`. grpc-go generates the load, or this checkout's Pipit in a quick run and over the native protocol. */
export async function setUpMany(
  { system, ...options }: ManyServer,
  mix: Mix,
  quick: boolean,
  folder = nodeFolder,
): Promise<Setup> {
  const order = write(`${mix}.json`, JSON.stringify(orders[mix]));
  const many = { goSources, exchanges: exchangesPath, order, contract: contractIn(nodeFolder) };
  const job = { method: "EchoLater", users: 1000, connections: 10, inFlight: 200, ...options, proto, many } as const;
  const server = await start(system, { ...job, many: { ...many, contract: contractIn(folder) } }, folder);
  const partner = quick || job.protocol === "native" ? "Pipit" : "grpc-go";
  const caller = await start(partner, { ...job, nodeFlags: [], unpinned: false, ports: [server.port] });
  const warmUp = system === "grpc-go" ? { warmUp: 0.1 } : { warmUp: 1, minCalls: mix === "one" ? 0 : 340_000 };
  return { caller, measured: [server], others: [], ...warmUp, verify: () => verifyReplies(job, server.port) };
}

/** Throws unless the server answers every request of every method with its reply. */
async function verifyReplies(load: Load, port: number): Promise<void> {
  const connection = connect(await loadContract(load, contractIn(nodeFolder)), await transportOf(load), port);
  const withNumbers = (reply: unknown): unknown =>
    JSON.parse(JSON.stringify(reply, (_, value: unknown) => (typeof value === "bigint" ? Number(value) : value)));
  try {
    for (const method of methods) {
      const checks = exchangesOf(method, "names").map(async ({ request, reply }) => {
        const received = await connection.call(method.id, request, { metadata: { "x-request-id": "1" } });
        assert.deepEqual(withNumbers(received), reply);
      });
      await Promise.all(checks);
    }
  } finally {
    await connection.close();
  }
}
