// What the three programs of the soak have in common.
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { getHeapSpaceStatistics } from "node:v8";
import { gossipRegistry } from "pipit";
import { startTelemetry } from "pipit/opentelemetry";
import { certificateFile } from "../../../../packages/registry-drivers/peers/servers/certificates.ts";
import { startTracing } from "../../../../tooling/tracing.ts";
import { heapCensus } from "../heap-census.ts";
import type { Command, Ports, Sample } from "./messages.ts";

startTracing();
startTelemetry();

export const ports = JSON.parse(process.argv[2] ?? "{}") as Ports;

export function joinCluster() {
  const seeds = ports["gossip"] === undefined ? [] : [`127.0.0.1:${ports["gossip"]}`];
  return gossipRegistry({ seeds, keys: [new Uint8Array(32).fill(1)] });
}

export function tlsOf(name: "server" | "client") {
  const read = (file: string) => readFileSync(certificateFile(file));
  return { ca: read("authority.pem"), cert: read(`${name}.pem`), key: read(`${name}.key`) };
}

/** Reports that the program is ready, and answers the commands of main.ts. */
export function answerCommands(own: Ports, call?: (forMs: number, callsPerSecond: number) => Promise<number>): void {
  async function answer(command: Command): Promise<unknown> {
    if (command.type === "call") return call?.(command.forMs, command.callsPerSecond);
    return command.type === "sample" ? sample() : heapCensus();
  }
  process.on("message", (command: Command) => void answer(command).then((result) => process.send?.(result)));
  process.on("disconnect", () => process.exit());
  process.send?.(own);
}

async function sample(): Promise<Sample> {
  // Finalizers run between two collections, and release further objects.
  for (let count = 0; count < 2; count++) {
    globalThis.gc?.();
    await setTimeout(50);
  }
  const { heapUsed, external, rss } = process.memoryUsage();
  const codeBytes = getHeapSpaceStatistics()
    .filter(({ space_name }) => /code|trusted/.test(space_name))
    .reduce((sum, { space_used_size }) => sum + space_used_size, 0);
  return { retainedBytes: heapUsed - codeBytes + external, codeBytes, residentBytes: rss };
}
