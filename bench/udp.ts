// `npm run bench -- udp [--rounds N]`: unary calls over UDP, beside a bare `dgram` echo of the same texts. Client and
// server are separate processes on separate cores, and the contestants take turns.
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { machineLine } from "./support/machine.ts";
import { ask, next } from "./support/messages.ts";
import { startPinned } from "./support/pinned-process.ts";
import { median } from "./support/statistics.ts";
import { printTable, short } from "./support/table.ts";
import { warmUp } from "./support/warm-up.ts";

const { values } = parseArgs({ options: { rounds: { type: "string", default: "9" } } });
const program = fileURLToPath(new URL("udp/program.ts", import.meta.url));

const contestants = await Promise.all(
  ["dgram", "udp()", "udp({ keys })"].map(async (name) => {
    const server = startPinned(program, [name], { core: 0 });
    const client = startPinned(program, [name, String(await next<number>(server))], { core: 1 });
    await next(client);
    return { name, server, client };
  }),
);

const rows: string[][] = [];
for (const [inFlight, count] of [
  [64, 8000],
  [1, 2000],
] as const) {
  for (const { client } of contestants) await warmUp(async () => 1 / (await ask<number>(client, { inFlight, count })));
  const samples = contestants.map(() => ({ rates: [] as number[], cpuUs: [] as number[] }));
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const [index, { server, client }] of contestants.entries()) {
      const usedUs = async (): Promise<number> =>
        (await ask<number>(server, "cpu")) + (await ask<number>(client, "cpu"));
      const beforeUs = await usedUs();
      const rate = await ask<number>(client, { inFlight, count });
      samples[index]?.rates.push(rate);
      samples[index]?.cpuUs.push(((await usedUs()) - beforeUs) / count);
    }
  }
  for (const [index, { rates, cpuUs }] of samples.entries()) {
    const ratio = median(rates.map((rate, round) => rate / (samples[0]?.rates[round] ?? Number.NaN)));
    const name = `${contestants[index]?.name}, ${inFlight} in flight`;
    rows.push([name, short(median(rates)), ratio.toFixed(2), median(cpuUs).toFixed(1)]);
  }
}
for (const { server, client } of contestants) for (const child of [server, client]) child.kill();

console.log(`${machineLine()}\n`);
printTable(["", "calls/s", "to dgram", "µs of CPU per call, both ends"], rows);
