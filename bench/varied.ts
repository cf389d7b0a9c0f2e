// `npm run bench -- varied [--quick] [--only Protobuf,HPACK]`: how much longer each of Pipit's encoders and decoders takes with varied data
// than with uniform data. V8 optimizes code for what it has seen, so each cell has its own process. Those of a row take turns on one core.
import type { ChildProcess } from "node:child_process";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { choose } from "./support/choose.ts";
import { machineLine } from "./support/machine.ts";
import { ask, next } from "./support/messages.ts";
import { startPinned } from "./support/pinned-process.ts";
import { median } from "./support/statistics.ts";
import { printTable, short } from "./support/table.ts";
import { warmUp } from "./support/warm-up.ts";
import { conditions } from "./varied/data.ts";
import { formats } from "./varied/formats.ts";
import type { Sample } from "./varied/program.ts";

const { values } = parseArgs({ options: { quick: { type: "boolean", default: false }, only: { type: "string" } } });
const [rounds, warmUpMs] = values.quick ? [11, 40] : [41, 80];
const sampleMs = 3;

const program = fileURLToPath(new URL("varied/program.ts", import.meta.url));
// On a single core, a compiler thread would fall behind, and the time would look steady before the code is optimized.
// The memory reducer would discard the optimized code of a process that waits for its turn, and its young memory would shrink.
const nodeFlags = ["--no-concurrent-recompilation", "--no-memory-reducer", "--min-semi-space-size=16"];

const rows: string[][] = [];
for (const format of choose(values.only, Object.keys(formats))) {
  const children = conditions.map((condition) => startPinned(program, [format, condition], { core: 0, nodeFlags }));
  await Promise.all(children.map(next));
  const encode = await measure(children, "encode");
  const decode = await measure(children, "decode");
  rows.push([format, ...encode.map((cell, i) => `${cell} / ${decode[i]}`)]);
  for (const child of children) child.disconnect();
}

console.log(`${machineLine()}\n\nµs to encode / decode uniform data, then the time as a multiple of that:\n`);
printTable(["format", ...conditions], rows);

/** Returns one cell for each condition. */
async function measure(children: readonly ChildProcess[], step: Sample["step"]): Promise<string[]> {
  const lanes = children.map((child) => ({
    sample: (ms: number) => ask<number>(child, { step, ms } satisfies Sample),
    micros: [] as number[],
  }));
  for (const { sample } of lanes) await warmUp(() => sample(warmUpMs));
  for (let round = 0; round < rounds; round++) {
    for (const { sample, micros } of lanes) micros.push(await sample(sampleMs));
  }
  const [uniform = [], ...others] = lanes.map(({ micros }) => micros);
  const ratios = others.map((micros) => median(micros.map((us, round) => us / (uniform[round] as number))));
  return [short(median(uniform)), ...ratios.map((ratio) => ratio.toFixed(2))];
}
