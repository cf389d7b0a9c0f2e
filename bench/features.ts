// `npm run bench -- features [OPTIONS]`: what Zod, `once` and `bytes` over HTTP cost, each beside a baseline. README.md has the options.
import { join } from "node:path";
import type { Job } from "./features/program.ts";
import type { SystemName } from "./features/systems.ts";
import { type Row, runTables } from "./support/command.ts";
import type { Pace, Side } from "./support/compare.ts";
import { nodePrograms } from "./support/node-programs.ts";
import { nodeFlags } from "./support/options.ts";
import { sideOf, startProgram } from "./support/processes.ts";
import { versionsOf } from "./support/version.ts";

type Workload = Pace & Pick<Job, "size" | "inFlight">;

const programsOf = nodePrograms("features", ["program.ts"]);

const oneRecord: Workload = { size: 1, inFlight: 16, warmUp: 24_000, slice: 1600 };
const hundredRecords: Workload = { size: 100, inFlight: 16, warmUp: 1200, slice: 96 };
const file: Workload = { size: 300_000, inFlight: 1, warmUp: 600, slice: 32 };

const zod = { "Pipit, with Zod": "zod", "Pipit, with `z.compile`": "compiled-zod", "a `struct`": "struct" } as const;
const once = { "Pipit, with `once`": "once", "a plain call": "struct" } as const;
const protocols = {
  "Pipit, native": "native-bytes",
  "Pipit, Thrift": "thrift-bytes",
  "Pipit, Dubbo": "dubbo-bytes",
  "the same call over gRPC": "grpc-bytes",
} as const;
const bare = "`fetch` and `node:http`";
const requests = {
  "Pipit, refined as a whole": "refined-request",
  "Pipit, with an optional `z.json()`": "json-request",
  "Pipit, through a gateway": "forwarded-request",
  "a plain schema": "plain-request",
} as const;
const days = { "Pipit, with a `Temporal.PlainDate`": "plain-dates", "`z.date()`": "dates" } as const;
const integers = { "Pipit, with bigints": "bigints", numbers: "numbers" } as const;

await runTables({
  features: {
    rows: {
      "zod-one": rowOf("a native call of 1 record", oneRecord, zod),
      "zod-hundred": rowOf("a native call of 100 records", hundredRecords, zod),
      "zod-request": rowOf("a native request of 100 records, with Zod", hundredRecords, requests),
      bigints: rowOf("a native call of 100 integers, with types alone", { ...oneRecord, size: 100 }, integers),
      temporal: rowOf("a native reply of 100 records with a day", hundredRecords, days),
      "once-one": rowOf("a native call of 1 record", oneRecord, once),
      "once-hundred": rowOf("a native call of 100 records", hundredRecords, once),
      "long-bytes": rowOf("a call of 300 kB in `bytes`, each way", file, protocols),
      upload: rowOf("a request of 300 kB in `bytes`, over HTTP", file, { Pipit: "upload", [bare]: "bare-upload" }),
      download: rowOf("a reply of 300 kB in `bytes`, over HTTP", file, { Pipit: "download", [bare]: "bare-download" }),
    },
    versions: () => versionsOf("zod"),
    rounds: 4,
  },
});

function rowOf(
  title: string,
  { size, inFlight, ...pace }: Workload,
  systems: Readonly<Record<string, SystemName>>,
): Row {
  const sides = Object.entries(systems).map(([name, system]) => [name, bothEnds({ system, size, inFlight })] as const);
  return { title, ...pace, slices: 8, sides: Object.fromEntries(sides) };
}

/** Measures the client and the server together, since a feature has a cost at each end. */
function bothEnds(job: Job): Side {
  return async (checkout) => {
    const command = [process.execPath, ...nodeFlags, join(programsOf(checkout), "program.mjs")];
    const server = await startProgram("server", [...command, JSON.stringify(job)]);
    const client = await startProgram("client", [...command, JSON.stringify({ ...job, port: server.port })]);
    return { ...sideOf(client, [server, client]), verify: async () => void (await client.ask("verify")) };
  };
}
