// `npm run bench -- realistic [TABLE…] [OPTIONS]`: the CPU time of gRPC calls with tokens, request ids and deadlines. README.md has the options.
//
// - `workloads` and `methods`, the default: servers, beside tonic, grpc-go and grpc-js. `methods` has 300 methods in a skewed mix.
// - `clients`: clients and a gateway.
// - `tuning`: Pipit's server with and without the manual's performance advice.
// - `protocols`, for `--against`: bare calls over each protocol, with the CPU time of both ends.
//
// Needs Go and Rust, except with `--quick`, which leaves out the rivals in those languages.
import { checkGeneratedContracts } from "./realistic/install.ts";
import { startBothEnds, startWorkload } from "./realistic/systems.ts";
import { rivalVersions } from "./realistic/versions.ts";
import { clients, protocols, type SystemName, tunings, type Workload, workloads } from "./realistic/workloads.ts";
import { type Row, runTables } from "./support/command.ts";
import type { Side } from "./support/compare.ts";
import { options } from "./support/options.ts";

const rivals: readonly SystemName[] = options.quick ? ["grpc-js"] : ["grpc-js", "grpc-go", "tonic"];
const withoutTonic = rivals.filter((rival) => rival !== "tonic");

checkGeneratedContracts();
await runTables(
  {
    workloads: { rows: mapValues(workloads, (each) => rowOf(each, rivals)), versions: () => rivalVersions(rivals) },
    methods: {
      rows: {
        steady: { title: "300 methods", warmUp: 150_000, slice: 1000, sides: manySides() },
        first: {
          title: "the first 60,000 calls of 300 methods",
          warmUp: 0,
          slice: 2000,
          slices: 30,
          sides: manySides(),
        },
      },
      versions: () => rivalVersions(withoutTonic),
      rounds: 4,
    },
    clients: {
      rows: mapValues(clients, (each) => rowOf(each, each.gateway ? ["grpc-js"] : withoutTonic)),
      versions: () => rivalVersions(withoutTonic),
      rounds: 4,
    },
    tuning: {
      rows: mapValues(tunings, ([workload, change]) => ({
        ...workload,
        ...change,
        sides: { Pipit: sideOf({ ...workload, ...change }, "Pipit"), "without the tip": sideOf(workload, "Pipit") },
      })),
    },
    protocols: {
      rows: mapValues(protocols, (load) => ({
        ...load,
        sides: { Pipit: (checkout) => startBothEnds(load, checkout) },
      })),
    },
  },
  ["workloads", "methods"],
);

function rowOf(workload: Workload, systems: readonly SystemName[]): Row {
  const sides = (["Pipit", ...systems] as const).map((system) => [system, sideOf(workload, system)] as const);
  return { ...workload, sides: Object.fromEntries(sides) };
}

function sideOf(workload: Workload, system: SystemName): Side {
  return (checkout) => startWorkload(workload, system, checkout);
}

function manySides(): Record<string, Side> {
  const sides = (["Pipit", ...withoutTonic] as const).map((system): [string, Side] => [
    system,
    // Imported on demand, because the import encodes the messages of all methods.
    async (checkout) => (await import("./realistic/many/setup.ts")).startMany({ system }, "zipf", checkout),
  ]);
  return Object.fromEntries(sides);
}

function mapValues<T>(object: Readonly<Record<string, T>>, toRow: (value: T) => Row): Record<string, Row> {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, toRow(value)]));
}
