/** The tables `methods` and `container`. */
import type { ManyResults } from "../../support/benchmark-results.ts";
import { choose } from "../../support/choose.ts";
import { printTable, short } from "../../support/table.ts";
import { type Effort, type Measurement, measure, type Setup } from "../measure.ts";
import { figuresOf, medianOf, pairCells, repeat } from "../runs.ts";
import { nodeFolder } from "../systems.ts";
import { rivalVersions } from "../versions.ts";
import type { Pace } from "../workloads.ts";
import { type ManyServer, programsOf, setUpMany } from "./setup.ts";
import { describeSize, type Mix } from "./traffic.ts";

/** The choices of the command line. */
export interface Options {
  readonly only: string | undefined;
  readonly systems: string | undefined;
  readonly runs: number;
  readonly quick: boolean;
  readonly effort: Effort;
}

const grpc: ManyServer = { system: "Pipit" };
const native: ManyServer = { ...grpc, protocol: "native" };
const zod: ManyServer = { ...native, zod: true };
const servers: Readonly<Record<string, ManyServer>> = {
  Pipit: grpc,
  "grpc-go": { system: "grpc-go" },
  "grpc-js": { system: "grpc-js" },
  zod,
};
const mixes: Readonly<Record<string, Mix>> = { "300-methods": "zipf", "1-method": "one" };

function chosen<T>(list: string | undefined, known: Readonly<Record<string, T>>): [string, T][] {
  return choose(list, Object.keys(known)).map((name) => [name, known[name] as T]);
}

function paceOf(quick: boolean): Pace {
  return quick ? { firstCalls: 1000, warmUpCalls: 1000 } : { firstCalls: 60_000 };
}

/** Prints the table `methods`, and returns its results. */
export async function compareMethods({
  only,
  systems,
  runs,
  quick,
  effort,
}: Options): Promise<Omit<ManyResults, "machine">> {
  const compared = chosen(systems ?? (quick ? "Pipit,grpc-js,zod" : undefined), servers);
  const loads = chosen(only ?? (quick ? "300-methods" : undefined), mixes);
  const rivals = rivalVersions(compared.map(([, { system }]) => system));
  const sizes = `A mean request and reply have ${describeSize("zipf")} in the mix, and ${describeSize("one")} in the control`;
  console.log(`\n${rivals}\n${sizes}\n`);
  // The mix and its control take turns, so that changes in the machine's speed affect both.
  const results = await repeat(runs, async () => {
    const setups: Setup[] = [];
    for (const [, mix] of loads) for (const [, server] of compared) setups.push(await setUpMany(server, mix, quick));
    return measure(setups, paceOf(quick), effort);
  });
  const rows = loads.map(([name], i) => ({
    name,
    about: name.replace("-", " "),
    figures: figuresOf(
      compared.map(([system]) => system),
      results.slice(i * compared.length),
    ),
  }));
  const control = rows.find(({ name }) => name === "1-method");
  const lines = rows.flatMap(({ name, figures }) =>
    Object.entries(figures).map(([system, { firstUs = Number.NaN, cpuUs, cpuRatio, peakMiB }]) => [
      name,
      system,
      ...[firstUs, cpuUs, cpuUs / (control?.figures[system]?.cpuUs ?? Number.NaN)].map(short),
      cpuRatio?.map(short).join(" to ") ?? "",
      String(peakMiB),
    ]),
  );
  printTable(
    ["workload", "system", "first calls, CPU µs", "steady", "÷ 1 method", "Pipit ÷ system", "peak MiB"],
    lines,
  );
  return { rivals, sizes, rows };
}

/** Prints Pipit's rows of the table `methods` for this checkout and another, which run at the same time. */
export async function compareMethodsWith(
  checkout: string,
  { only, systems, runs, quick, effort }: Options,
): Promise<void> {
  const other = await programsOf(checkout);
  const rows: string[][] = [];
  for (const [name, mix] of chosen(only, mixes)) {
    for (const [system, server] of chosen(systems ?? "Pipit,zod", { Pipit: grpc, native, zod })) {
      const pair = await repeat(runs, async () => {
        const setups = [await setUpMany(server, mix, quick), await setUpMany(server, mix, quick, other)];
        return measure(setups, paceOf(quick), { ...effort, together: true });
      });
      rows.push([`${name}, ${system}, first calls`, ...pairCells(pair, "firstUs")]);
      rows.push([`${name}, ${system}, steady`, ...pairCells(pair, "cpuUs")]);
    }
  }
  printTable(["row", "this checkout, CPU µs", "the other", "median ratio", "each run", "peak MiB"], rows);
}

/** Prints the table `container`. Each server runs alone, for `calls` calls. */
export async function measureContainer(
  calls: number,
  checkout: string | undefined,
  { only, systems, runs, quick }: Options,
): Promise<void> {
  const folders = checkout === undefined ? [nodeFolder] : [nodeFolder, await programsOf(checkout)];
  const container = { container: true, nodeFlags: ["--max-old-space-size=300", "--max-semi-space-size=1"] };
  const firstCallsOnly = { quick: true, warmUpMs: 0, rounds: 0, roundMs: 0 };
  const rows: string[][] = [];
  for (const [system, server] of chosen(systems, { Pipit: grpc, native, zod })) {
    for (const [name, unpinned] of chosen(only, { pinned: false, unpinned: true })) {
      for (const folder of folders) {
        const [results] = (await repeat(runs, async () => {
          const setup = await setUpMany({ ...server, ...container, unpinned }, "uniform", quick, folder);
          return measure([setup], { firstCalls: calls }, firstCallsOnly);
        })) as [Measurement[]];
        const title = `${system}, ${name}${folder === nodeFolder ? "" : ", the other checkout"}`;
        rows.push([
          title,
          results.map(({ peakMiB }) => peakMiB.toFixed(0)).join(" "),
          short(medianOf(results, "firstUs")),
        ]);
      }
    }
  }
  printTable([`${short(calls)} calls, spread evenly over 300 methods`, "peak MiB of each run", "CPU µs"], rows);
}
