// CPU time and retained memory at a usual size and at ten times that. `npm run bench -- scaling [--only JOB,…] [--quick]`
//
// A step whose work is proportional to the size should have a ratio of about 10, and a single call a ratio of about 1. Each job runs in
// its own process, with clients and server. `--quick` runs a tenth of the sizes.
// The job `deployment` has its own table, for 200, 2,000 and 10,000 instances, or only 200 with `--quick`.
import { fork } from "node:child_process";
import { parseArgs } from "node:util";
import { memoryNow } from "./footprint/memory-now.ts";
import { cpuMs } from "./scaling/cpu-time.ts";
import { deploymentColumns, measureDeployments } from "./scaling/deployment.ts";
import { type Job, jobs } from "./scaling/jobs.ts";
import { choose } from "./support/choose.ts";
import { machineLine } from "./support/machine.ts";
import { next } from "./support/messages.ts";
import { median } from "./support/statistics.ts";
import { printTable, short } from "./support/table.ts";

/** Smaller changes of the memory in use are not shown. */
const noiseKb = 20;

const { values } = parseArgs({ options: { only: { type: "string" }, quick: { type: "boolean" } } });
const names = choose(values.only, [...Object.keys(jobs), "deployment"]);

if (process.send === undefined) {
  console.log(machineLine());
  const rows: string[][] = [];
  for (const name of names) if (name in jobs) rows.push(...(await inOwnProcess(name)));
  const columns = ["job: step", "usual size", "CPU ms", "at 10×", "ratio", "retained kB", "at 10×", "ratio"];
  if (rows.length > 0) printTable(columns, rows);
  if (names.includes("deployment")) printTable(deploymentColumns, await inOwnProcess("deployment"));
} else {
  const name = names[0] as string;
  const job = jobs[name];
  const rows = await (job ? measure(name, job) : measureDeployments(values.quick ? [200] : [200, 2_000, 10_000]));
  process.send(rows, () => process.exit());
}

function inOwnProcess(name: string): Promise<string[][]> {
  const args = ["--only", name, ...(values.quick ? ["--quick"] : [])];
  // Without helper threads, compilation and garbage collection count for the step that caused them.
  const execArgv = [...process.execArgv, "--expose-gc", "--single-threaded"];
  return next(fork(process.argv[1] as string, args, { execArgv, stdio: ["ignore", "ignore", "inherit", "ipc"] }));
}

/** Returns one row for each step of a job. */
async function measure(name: string, { usual, run }: Job): Promise<string[][]> {
  const size = values.quick ? usual / 10 : usual;
  /** Runs the job, and returns by how much each step has raised the reading. */
  const pass = async (scale: number, read: () => number | Promise<number>): Promise<Map<string, number>> => {
    const costs = new Map<string, number>();
    await run(size * scale, async (step, work) => {
      const before = await read();
      const result = await work();
      costs.set(step, (await read()) - before);
      return result;
    });
    return costs;
  };
  // Memory has its own passes, because a full garbage collection discards optimized code. Passes without a result warm up.
  await pass(1, cpuMs);
  const memory = [await pass(1, heldKilobytes), await pass(10, heldKilobytes)];
  await pass(3, cpuMs);
  const large = await pass(10, cpuMs);
  const small = [await pass(1, cpuMs), await pass(1, cpuMs), await pass(1, cpuMs)];
  return Array.from(large, ([step, largeMs]) => {
    const [smallKb = 0, largeKb = 0] = memory.map((costs) => costs.get(step));
    const smallMs = median(small.map((costs) => costs.get(step) ?? 0));
    return [`${name}: ${step}`, String(size), ...compare(smallMs, largeMs, 0), ...compare(smallKb, largeKb, noiseKb)];
  });
}

function compare(small: number, large: number, noise: number): string[] {
  const shown = [small, large].map((value) => (value > noise ? short(value) : "–"));
  return [...shown, small > noise && large > noise ? (large / small).toFixed(1) : "–"];
}

/** Memory in use, once closed sockets and collected buffers have been released. */
async function heldKilobytes(): Promise<number> {
  memoryNow();
  await new Promise((resolve) => setTimeout(resolve, 1));
  return memoryNow().held / 1000;
}
