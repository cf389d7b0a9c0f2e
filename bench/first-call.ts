// `npm run bench -- first-call [--rounds N]`: how long a client's first call of a method blocks the event loop, on the module that
// `pipit generate` writes for Temporal's API. Needs Linux, and downloads the package with Temporal's .proto files (150 MB) once.
// The client runs on Node 24, or on the binary in PIPIT_BENCH_NODE. PIPIT_BENCH_NODE_FLAGS passes flags to it.
import { execFile, execFileSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import { build } from "esbuild";
import { createServer, type UntypedService } from "pipit";
import { grpc } from "pipit/grpc";
import { root } from "../tooling/repository.ts";
import { installedTool } from "../tooling/tools.ts";
import { nodeBinary } from "./realistic/install.ts";
import { machineLine } from "./support/machine.ts";
import { median } from "./support/statistics.ts";
import { printTable, short } from "./support/table.ts";

/** From a method that uses few types to one that uses most of them. */
const methods = ["getSystemInfo", "describeNamespace", "startWorkflowExecution", "getWorkflowExecutionHistory"];

const { values } = parseArgs({ options: { rounds: { type: "string", default: "5" } } });
const node = await nodeBinary();
const flags = process.env["PIPIT_BENCH_NODE_FLAGS"]?.split(" ") ?? [];
const folder = join(root, "bench/node_modules/.cache/first-call");
const [generated, compiled, client] = ["temporal.ts", "temporal.mjs", "client.mjs"].map((name) =>
  join(folder, name),
) as [string, string, string];

const api = join(
  await installedTool("@temporalio/core-bridge", "1.24.0"),
  "sdk-core/crates/protos/protos/api_upstream",
);
const generate = ["generate", join(api, "temporal/api/workflowservice/v1/service.proto"), "--out", generated];
mkdirSync(folder, { recursive: true });
execFileSync("npm", ["run", "--silent", "pipit", "--", ...generate], { cwd: root });
await build({ entryPoints: [generated], outfile: compiled });
await build({ entryPoints: [join(root, "bench/first-call/client.ts")], outfile: client });

const { WorkflowService } = (await import(compiled)) as { WorkflowService: UntypedService };
const server = createServer().handle(WorkflowService, Object.fromEntries(methods.map((name) => [name, () => ({})])));
const { port } = await server.listen({ host: "127.0.0.1", transport: grpc() });

const rows: string[][] = [];
for (const method of methods) {
  const times: number[] = [];
  while (times.length < Number(values.rounds)) {
    const { stdout } = await promisify(execFile)(node, [...flags, client, compiled, String(port), method]);
    times.push(Number(stdout));
  }
  rows.push([method, short(median(times))]);
}
await server.close();
console.log(machineLine(String(execFileSync(node, ["--version"])).trim()));
console.log(`The module has ${readFileSync(generated, "utf8").split("\n").length} lines.\n`);
printTable(["first call of", "CPU ms of the main thread"], rows);
