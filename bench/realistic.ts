// CPU time per call. Needs Linux. `npm run bench -- realistic [TABLE…] [--only ROW,…] [--rounds N] [--quick]`
//
// - `workloads`: gRPC with tokens, request ids and deadlines, beside tonic, grpc-go and grpc-js (`--systems NAME,…`).
//   Needs Go and Rust; `--quick` needs neither, and runs three rows beside grpc-js. `--runs N` takes the median of N runs in fresh
//   processes. `--save` updates the tables in docs/benchmarks.md, and the README's chart and paragraph.
// - `methods`: a server with 300 methods in a skewed mix, and a control (`--only 300-methods,1-method`). It has the same options, with
//   `--systems Pipit,grpc-go,grpc-js,zod`, where `zod` is Pipit with Zod over the native protocol. Needs Go, except with `--quick`.
// - `container`: the peak memory of that server when all methods get busy at once, with the manual's settings for 512 MB
//   (`--systems Pipit,native,zod`, `--only pinned,unpinned`, `--calls N`). Needs Go, except with `--quick`.
// - `features`: what production features cost, with Pipit on both ends (`--protocol native|grpc|triple`).
// - `protocols`: tiny calls, large messages and streams over each protocol, with Pipit on both ends.
// - `tuning`: Pipit's server with and without the manual's performance advice. Needs Go.
// - `startup`: from the import to the first reply, beside grpc-js.
//
// The default is `workloads methods`, or `workloads` alone with `--only` or `--systems`.
// `--against CHECKOUT` compares Pipit's rows of the first five tables with another built checkout. Add `--runs 7`: at a fixed
// call rate, two processes of the same build can differ by a third, even over many rounds.
// The programs run on Node 24, or on the binary in PIPIT_BENCH_NODE. PIPIT_BENCH_NODE_FLAGS passes flags to it, such as `--cpu-prof`.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { loadavg } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../tooling/repository.ts";
import { checkGeneratedContracts, nodePrograms, protoPath } from "./realistic/install.ts";
import { type Measurement, measure, type Setup } from "./realistic/measure.ts";
import { figuresOf, medianOf, pairCells, type Runs, repeat } from "./realistic/runs.ts";
import { node, nodeFolder, setUpFeature, setUpWorkload } from "./realistic/systems.ts";
import { rivalVersions } from "./realistic/versions.ts";
import {
  type Feature,
  features,
  type Pace,
  protocols,
  type SystemName,
  systemNames,
  tunings,
  type Workload,
  workloads,
} from "./realistic/workloads.ts";
import { benchmarkFiles, type ResultRow, type Results, readResults, resultsPath } from "./support/benchmark-results.ts";
import { choose } from "./support/choose.ts";
import { machineLine } from "./support/machine.ts";
import { median } from "./support/statistics.ts";
import { printTable, short } from "./support/table.ts";
import { versionsOf } from "./support/version.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    against: { type: "string" },
    calls: { type: "string" },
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
  ? { quick: true, warmUpMs: 500, rounds: Number(values.rounds ?? 1), roundMs: 300 }
  : { warmUpMs: 2500, rounds: Number(values.rounds ?? 5), roundMs: 400 };
const longer = values.quick ? effort : { ...effort, rounds: Number(values.rounds ?? 9) };
const partner = values.quick ? "default grpc-js" : "default grpc-go";
const [protocol] = choose(values.protocol, ["native", "grpc", "triple"]) as ["native" | "grpc" | "triple"];
const runs = Number(values.runs);
const against = values.against === undefined ? undefined : resolve(values.against);
const manyOptions = { only: values.only, systems: values.systems, quick: values.quick, runs, effort };
const tables = {
  workloads: compareSystems,
  methods: compareManyMethods,
  container: compareContainers,
  features: compareFeatures,
  protocols: compareProtocols,
  tuning: compareTunings,
  startup: compareStartup,
};
const defaultTables = (values.only ?? values.systems) === undefined ? "workloads,methods" : "workloads";
const chosenTables = choose(positionals.join(",") || defaultTables, Object.keys(tables)) as (keyof typeof tables)[];
const machine = machineLine(String(execFileSync(node, ["--version"])).trim());

console.log(`${machine}\n`);
checkGeneratedContracts();
if (against !== undefined) await compareCheckouts(against);
else for (const table of chosenTables) await tables[table]();
console.log(`\nLoad average at the end: ${loadavg()[0]?.toFixed(1)}`);

async function compareSystems(): Promise<void> {
  const systems = choose(values.systems ?? (values.quick ? "Pipit,grpc-js" : undefined), systemNames) as SystemName[];
  const names = choose(values.only ?? (values.quick ? "a-meta,e,client-32" : undefined), Object.keys(workloads));
  const rows: string[][] = [];
  const saved: ResultRow[] = [];
  const rivals = rivalVersions(systems);
  console.log(`${rivals}\n`);
  for (const [name, workload] of Object.entries(workloads).filter(([name]) => names.includes(name))) {
    const { about } = workload;
    const compared = systems.filter((system) => canRun(system, workload));
    if (compared.length === 0) continue;
    const results = await repeat(runs, () => runWorkload(workload, compared));
    for (const [i, system] of compared.entries()) {
      const own = results[i] as Runs;
      const ratio = medianOf(own, "cpuUs") / medianOf(results[0] as Runs, "cpuUs");
      rows.push([i === 0 ? `${name}: ${about}` : "", system, short(ratio), ...cellsOf(...own)]);
    }
    saved.push({ name, about, figures: figuresOf(compared, results) });
  }
  printTable(["workload", "system", "ratio", "CPU µs", "spread", "kernel", "peak MiB", "p99 ms"], rows);
  if (values.save) save({ machine, rivals, rows: saved });
}

async function compareManyMethods(): Promise<void> {
  // Imported on demand, because the import generates the contract.
  const { compareMethods, compareMethodsWith } = await import("./realistic/many/tables.ts");
  if (against !== undefined) return compareMethodsWith(against, { ...manyOptions, effort: longer });
  const results = await compareMethods(manyOptions);
  if (values.save) save({ methods: { machine, ...results } });
}

async function compareContainers(): Promise<void> {
  const { measureContainer } = await import("./realistic/many/tables.ts");
  // Each method gets 5,000 calls until Pipit compiles its codecs, and 4,000 more until V8 optimizes them.
  await measureContainer(Number(values.calls ?? (values.quick ? 3000 : 2_700_000)), against, manyOptions);
}

function canRun(system: SystemName, { hasClient, side }: Workload): boolean {
  if (hasClient) return system === "Pipit" || system.endsWith("grpc-js");
  return side === "server" || system !== "tonic";
}

async function runWorkload(workload: Workload, systems: readonly SystemName[]): Promise<Measurement[]> {
  const setups: Setup[] = [];
  for (const system of systems) setups.push(await setUpWorkload(workload, system, partner));
  return measure(setups, workload, effort);
}

function save(measured: Partial<Results>): void {
  const results = { ...readResults(), ...measured };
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
    const setUp = (variant: Workload): Promise<Setup> => setUpWorkload(variant, "Pipit", "default grpc-go");
    rows.push([name, ...(await comparePair([{ ...workload, ...change }, workload], setUp, workload))]);
  }
  printTable(["advice", "with it, CPU µs", "without", "median ratio", "each run", "peak MiB"], rows);
}

async function compareCheckouts(checkout: string): Promise<void> {
  const folders = [nodeFolder, await nodePrograms(checkout)] as const;
  const loads = new Map<string, { readonly pace: Pace; setUp(folder: string): Promise<Setup> }>();
  for (const table of chosenTables) {
    if (table === "startup" || table === "tuning") throw new Error(`--against does not compare the table "${table}"`);
    if (table === "methods" || table === "container") {
      await tables[table]();
      continue;
    }
    for (const [name, pace] of Object.entries<Workload | Feature>({ workloads, features, protocols }[table])) {
      const setUp = (folder: string): Promise<Setup> =>
        "side" in pace ? setUpWorkload(pace, "Pipit", partner, folder) : setUpFeature(pace, protocol, folder);
      loads.set(name, { pace, setUp });
    }
  }
  if (loads.size === 0) return;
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
  const pair = await repeat(runs, async () => {
    const setups = [await setUp(variants[0]), await setUp(variants[1])];
    return measure(setups, pace, { ...longer, together: true });
  });
  return pairCells(pair, "cpuUs");
}

function compareStartup(): void {
  console.log(`${versionsOf("@grpc/grpc-js", "@grpc/proto-loader")}\n`);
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

function cellsOf(...results: Runs): string[] {
  const of = medianOf.bind(undefined, results);
  const percent = (share: number): string => `${Math.round(share * 100)} %`;
  return [
    short(of("cpuUs")),
    `±${percent(of("spread"))}`,
    percent(of("kernelShare")),
    of("peakMiB").toFixed(0),
    short(of("p99Ms")),
  ];
}
