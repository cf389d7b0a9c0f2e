/** Generates the contract of the 300 methods, and starts a server and its load. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { root } from "../../../tooling/repository.ts";
import type { RunningSide } from "../../support/compare.ts";
import { options } from "../../support/options.ts";
import { sideOf } from "../../support/processes.ts";
import { programsOf, start } from "../systems.ts";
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
const orderPaths = {
  zipf: write("zipf.json", JSON.stringify(orders.zipf)),
  uniform: write("uniform.json", JSON.stringify(orders.uniform)),
};
const generated = new Set<string>();

function write(name: string, text: string): string {
  const path = join(programsOf(), "many", name);
  writeFileSync(path, text);
  return path;
}

/** Returns the path of the contract that a checkout's generator writes. */
function contractOf(checkout?: string): string {
  const source = join(programsOf(checkout), "many/many.gen.ts");
  const outfile = source.replace(/ts$/, "mjs");
  if (generated.has(outfile)) return outfile;
  execFileSync(process.execPath, [
    join(checkout ?? root, "packages/pipit/dist/cli.js"),
    "generate",
    proto,
    "--out",
    source,
  ]);
  buildSync({ entryPoints: [source], outfile, format: "esm" });
  generated.add(outfile);
  return outfile;
}

/** Starts a server. grpc-go generates the load, or this checkout's Pipit in a quick run and over the native protocol. */
export async function startMany({ system, ...load }: ManyServer, mix: Mix, checkout?: string): Promise<RunningSide> {
  const many = { goSources, exchanges: exchangesPath, order: orderPaths[mix], contract: contractOf() };
  const job = { method: "EchoLater", users: 1000, connections: 10, inFlight: 200, ...load, proto, many } as const;
  const server = await start(system, { ...job, many: { ...many, contract: contractOf(checkout) } }, checkout);
  const partner = options.quick || job.protocol === "native" ? "Pipit" : "grpc-go";
  const caller = await start(partner, { ...job, nodeFlags: [], unpinned: false, ports: [server.port] });
  return { ...sideOf(caller, [server]), verify: () => verifyReplies(job, server.port) };
}

/** Throws unless the server answers every request of every method with its reply. */
async function verifyReplies(load: Load, port: number): Promise<void> {
  const connection = connect(await loadContract(load, contractOf()), await transportOf(load), port);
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
