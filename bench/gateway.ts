// `npm run bench -- gateway [--rounds N]`: the CPU time of a gateway that uses `forward`, beside one with a handwritten
// handler. Each gateway has its own process on one core. The caller and the backend share the other core.
import type { ChildProcess } from "node:child_process";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import type { Load } from "./gateway/program.ts";
import { machineLine } from "./support/machine.ts";
import { ask, next } from "./support/messages.ts";
import { startPinned } from "./support/pinned-process.ts";
import { median } from "./support/statistics.ts";
import { printTable } from "./support/table.ts";
import { versionsOf } from "./support/version.ts";
import { warmUp } from "./support/warm-up.ts";

const { values } = parseArgs({ options: { rounds: { type: "string", default: "15" } } });
const program = fileURLToPath(new URL("gateway/program.ts", import.meta.url));
const callsPerRound = 5000;

interface Gateway {
  readonly process: ChildProcess;
  readonly port: number;
  readonly cpuUs: number[];
}

/** Makes calls through a gateway, and returns its CPU time per call, in microseconds. */
async function measure(ends: ChildProcess, gateway: Gateway, count: number): Promise<number> {
  const beforeUs = await ask<number>(gateway.process, "cpu");
  await ask(ends, { port: gateway.port, count } satisfies Load);
  return ((await ask<number>(gateway.process, "cpu")) - beforeUs) / count;
}

const rows: string[][] = [];
for (const schema of ["codec", "Zod"]) {
  const ends = startPinned(program, [schema, "ends"], { core: 1 });
  const backendPort = String(await next<number>(ends));
  const start = async (role: string): Promise<Gateway> => {
    const child = startPinned(program, [schema, role, backendPort], { core: 0 });
    const gateway = { process: child, port: await next<number>(child), cpuUs: [] };
    await warmUp(() => measure(ends, gateway, 2 * callsPerRound));
    return gateway;
  };
  const handwritten = await start("handwritten");
  const forwarding = await start("forward");
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const gateway of [handwritten, forwarding]) gateway.cpuUs.push(await measure(ends, gateway, callsPerRound));
  }
  for (const child of [ends, handwritten.process, forwarding.process]) child.kill();
  const ratio = median(forwarding.cpuUs.map((us, round) => us / (handwritten.cpuUs[round] ?? Number.NaN)));
  rows.push([schema, median(handwritten.cpuUs).toFixed(1), median(forwarding.cpuUs).toFixed(1), ratio.toFixed(2)]);
}

console.log(`${machineLine()}, ${versionsOf("zod")}\n`);
printTable(["schemas", "handwritten, µs", "forward, µs", "ratio"], rows);
