// CPU time per call. Needs Linux. `npm run bench -- realistic [TABLE…] [--only ROW,…] [--rounds N] [--quick]`
//
// - `workloads`, the default: gRPC with generated contracts, tokens, request ids and deadlines, beside grpc-js, grpc-go and tonic
//   (`--systems NAME,…`). Needs Go and Rust; `--quick` needs neither, and runs three rows beside grpc-js. `--runs N` takes the median
//   of N runs in fresh processes. `--save` updates docs/benchmarks.md, and the README's chart and headline, without the rows
//   that only Pipit and grpc-js run.
// - `features`: what production features cost, with Pipit on both ends (`--protocol native|grpc|triple`).
// - `protocols`: tiny calls, large messages and streams over each protocol, with Pipit on both ends.
// - `tuning`: Pipit's server with and without the manual's performance advice. Needs Go.
// - `startup`: from the import to the first reply, beside grpc-js.
//
// `--against CHECKOUT` compares the rows of the first three tables with another built checkout. Add `--runs 7`: at a fixed
// call rate, two processes of the same build can differ by a third, even over many rounds.
// The programs run on Node 24, or on the binary in PIPIT_BENCH_NODE. PIPIT_BENCH_NODE_FLAGS passes flags to it, such as `--cpu-prof`.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { loadavg } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { benchmarkFiles, type ResultRow, type Results, resultsPath } from "./support/benchmark-results.ts";
import { root } from "../tooling/repository.ts";
import { checkGeneratedContracts, nodePrograms, protoPath } from "./realistic/install.ts";
import { type Measurement, measure, type Setup } from "./realistic/measure.ts";
import { node, nodeFolder, setUpFeature, setUpWorkload } from "./realistic/systems.ts";
import {
  type Feature,
  features,
  type Pace,
  protocols,
  type SystemName,
  tunings,
  type Workload,
  workloads,
} from "./realistic/workloads.ts";
import { choose } from "./support/choose.ts";
import { machineLine } from "./support/machine.ts";
import { median } from "./support/statistics.ts";
import { printTable, short } from "./support/table.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    against: { type: "string" },
    only: { type: "string" },
    systems: { type: "string" },
    rounds: { type: "string" },
    protocol: { type: "string", default: "native" },
    runs: { type: "string", default: "1" },
    save: { type: "boolean", default: false },
    quick: { type: "boolean", default: false },
  },
});
if (values.save && (values.only ?? values.systems ?? (values.quick || undefined)) !== undefined) {
  throw new Error("--save needs all rows and systems: leave out --only, --systems and --quick");
}
const effort = values.quick
  ? { warmUpMs: 500, rounds: Number(values.rounds ?? 1), roundMs: 300 }
  : { warmUpMs: 2500, rounds: Number(values.rounds ?? 5), roundMs: 400 };
// After a pause, V8 shrinks its heap and discards optimized code, which makes the first two rounds slow.
const longer = values.quick ? effort : { ...effort, rounds: Number(values.rounds ?? 15) };
const partner = values.quick ? "grpc-js" : "grpc-go";
const [protocol] = choose(values.protocol, ["native", "grpc", "triple"]) as ["native" | "grpc" | "triple"];
const tables = {
  workloads: compareSystems,
  features: compareFeatures,
  protocols: compareProtocols,
  tuning: compareTunings,
  startup: compareStartup,
};
const chosenTables = choose(positionals.join(",") || "workloads", Object.keys(tables)) as (keyof typeof tables)[];
const machine = machineLine(String(execFileSync(node, ["--version"])).trim());

console.log(`${machine}\n`);
checkGeneratedContracts();
if (values.against !== undefined) await compareCheckouts(resolve(values.against));
else for (const table of chosenTables) await tables[table]();
console.log(`\nLoad average at the end: ${loadavg()[0]?.toFixed(1)}`);

async function compareSystems(): Promise<void> {
  const all = ["Pipit", "grpc-js", "grpc-go", "tonic"];
  const systems = choose(values.systems ?? (values.quick ? "Pipit,grpc-js" : undefined), all) as SystemName[];
  const names = choose(values.only ?? (values.quick ? "a-meta,e,client-32" : undefined), Object.keys(workloads));
  const rows: string[][] = [];
  const saved: ResultRow[] = [];
  for (const [name, workload] of Object.entries(workloads).filter(([name]) => names.includes(name))) {
    const { about, anchor } = workload;
    const compared = systems.filter((system) => canRun(system, workload));
    if (compared.length === 0) continue;
    const runs: Measurement[][] = [];
    while (runs.length < Number(values.runs)) runs.push(await runWorkload(workload, compared));
    const ratios: Record<string, number> = {};
    const p99Ms: Record<string, number> = {};
    const peakMiB: Record<string, number> = {};
    for (const [i, system] of compared.entries()) {
      const own = runs.map((run) => run[i] as Measurement);
      const medianOf = (key: keyof Measurement): number => median(own.map((result) => result[key]));
      // Without the anchor, `at(-1)` compares with the last system.
      const cpuUs = (run: Measurement[], at: number): number => (run.at(at) as Measurement).cpuUs;
      const ratio = median(runs.map((run) => cpuUs(run, i) / cpuUs(run, compared.indexOf(anchor))));
      rows.push([
        i === 0 ? `${name}: ${about}` : "",
        system,
        short(ratio),
        ...cellsOf({ ...(own.at(-1) as Measurement), cpuUs: medianOf("cpuUs") }),
      ]);
      ratios[system] = Number(ratio.toFixed(2));
      if (!workload.h2load) p99Ms[system] = Number(medianOf("p99Ms").toPrecision(2));
      peakMiB[system] = Math.round(medianOf("peakMiB"));
    }
    if (!workload.hasClient) saved.push({ name, about, ratios, p99Ms, peakMiB });
  }
  printTable(["workload", "system", "ratio", "CPU µs", "spread", "kernel", "peak MiB", "p99 ms"], rows);
  if (values.save) save({ machine, rows: saved });
}

function canRun(system: SystemName, { hasClient, side }: Workload): boolean {
  if (hasClient) return system === "Pipit" || system === "grpc-js";
  return side === "server" || system !== "tonic";
}

async function runWorkload(workload: Workload, systems: readonly SystemName[]): Promise<Measurement[]> {
  const setups: Setup[] = [];
  for (const system of systems) setups.push(await setUpWorkload(workload, system, partner));
  return measure(setups, workload, effort);
}

function save(results: Results): void {
  writeFileSync(join(root, resultsPath), `${JSON.stringify(results, undefined, 2)}\n`);
  for (const [path, text] of benchmarkFiles()) writeFileSync(join(root, path), text);
}

async function compareFeatures(): Promise<void> {
  const names = ["plain", ...choose(values.only, Object.keys(features))];
  const chosen = Object.entries(features).filter(([name]) => names.includes(name));
  const setups = await Promise.all(chosen.map(([, feature]) => setUpFeature(feature, protocol, nodeFolder)));
  const results = await measure(setups, {}, longer);
  const rows = chosen.map(([name], i) => {
    const [plain, result] = [results[0], results[i]] as [Measurement, Measurement];
    return [name, (result.cpuUs - plain.cpuUs).toFixed(1), result.writes.toFixed(2), ...cellsOf(result)];
  });
  printTable(["feature", "added µs", "writes", "CPU µs, both ends", "spread", "kernel", "peak MiB", "p99 ms"], rows);
}

async function compareProtocols(): Promise<void> {
  const rows: string[][] = [];
  for (const name of choose(values.only, Object.keys(protocols))) {
    const load = protocols[name] as Feature;
    const [result] = await measure([await setUpFeature(load, protocol, nodeFolder)], load, effort);
    rows.push([name, ...cellsOf(result as Measurement)]);
  }
  printTable(["calls", "CPU µs, both ends", "spread", "kernel", "peak MiB", "p99 ms"], rows);
}

async function compareTunings(): Promise<void> {
  const names = choose(values.only, Object.keys(tunings));
  const rows: string[][] = [];
  for (const [name, [workload, change]] of Object.entries(tunings).filter(([name]) => names.includes(name))) {
    const setUp = (variant: Workload): Promise<Setup> => setUpWorkload(variant, "Pipit", "grpc-go");
    rows.push([name, ...(await comparePair([{ ...workload, ...change }, workload], setUp, workload))]);
  }
  printTable(["advice", "with it, CPU µs", "without", "median ratio", "each run", "peak MiB"], rows);
}

async function compareCheckouts(checkout: string): Promise<void> {
  const folders = [nodeFolder, await nodePrograms(checkout)] as const;
  const loads = new Map<string, { readonly pace: Pace; setUp(folder: string): Promise<Setup> }>();
  for (const table of chosenTables) {
    if (table === "startup" || table === "tuning") throw new Error(`--against does not compare the table "${table}"`);
    for (const [name, pace] of Object.entries<Workload | Feature>({ workloads, features, protocols }[table])) {
      const setUp = (folder: string): Promise<Setup> =>
        "side" in pace ? setUpWorkload(pace, "Pipit", partner, folder) : setUpFeature(pace, protocol, folder);
      loads.set(name, { pace, setUp });
    }
  }
  const names = choose(values.only, [...loads.keys()]);
  const rows: string[][] = [];
  for (const [name, { pace, setUp }] of [...loads].filter(([name]) => names.includes(name))) {
    rows.push([name, ...(await comparePair(folders, setUp, pace))]);
  }
  printTable(["row", "this checkout, CPU µs", "the other", "median ratio", "each run", "peak MiB"], rows);
}

/** Runs two variants at the same time, since turns differ by more than the variants do. Returns the cells of a row. */
async function comparePair<T>(
  variants: readonly [T, T],
  setUp: (variant: T) => Promise<Setup>,
  pace: Pace,
): Promise<string[]> {
  const runs: [Measurement, Measurement][] = [];
  while (runs.length < Number(values.runs)) {
    const setups = [await setUp(variants[0]), await setUp(variants[1])];
    runs.push((await measure(setups, pace, { ...longer, together: true })) as [Measurement, Measurement]);
  }
  const medians = (key: keyof Measurement): number[] =>
    ([0, 1] as const).map((side) => median(runs.map((run) => run[side][key])));
  const ratios = runs.map(([first, second]) => first.cpuUs / second.cpuUs);
  return [
    ...medians("cpuUs").map(short),
    short(median(ratios)),
    ratios.map(short).join(" "),
    medians("peakMiB").map(Math.round).join("/"),
  ];
}

function compareStartup(): void {
  const once = (system: SystemName, loader: string): number =>
    Number(execFileSync(node, [join(nodeFolder, "first-reply.mjs"), system, protoPath, loader]));
  const loaders = [
    ["import", "import"],
    ["require", "require"],
    ["import", "require"],
  ] as const;
  const rows = loaders.map(([ours, theirs]) => {
    const rounds = Array.from({ length: effort.rounds }, () => [once("Pipit", ours), once("grpc-js", theirs)] as const);
    const ratio = median(rounds.map(([pipit, grpcJs]) => pipit / grpcJs));
    const [pipit, grpcJs] = [median(rounds.map(([ms]) => ms)), median(rounds.map(([, ms]) => ms))];
    return [ours, theirs, short(ratio), short(pipit), short(grpcJs)];
  });
  printTable(["Pipit by", "grpc-js by", "ratio", "Pipit, CPU ms", "grpc-js, CPU ms"], rows);
}

function cellsOf({ cpuUs, spread, kernelShare, peakMiB, p99Ms }: Measurement): string[] {
  const percent = (share: number): string => `${Math.round(share * 100)} %`;
  return [short(cpuUs), `±${percent(spread)}`, percent(kernelShare), peakMiB.toFixed(0), short(p99Ms)];
}
