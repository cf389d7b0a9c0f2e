/** Starts the processes of a system for a workload. */
import { join } from "node:path";
import { writeDataFiles } from "./data-files.ts";
import { verifyGateway } from "./gateway/verify.ts";
import { certificateFiles, goProgram, nodeBinary, nodePrograms, protoPath, tonicProgram } from "./install.ts";
import type { Setup } from "./measure.ts";
import { type Program, startProgram } from "./processes.ts";
import type { Job } from "./program.ts";
import { verifyReplies } from "./verify.ts";
import type { Feature, Load, SystemName, Workload } from "./workloads.ts";

type JobOptions = Omit<Job, "tuned" | keyof typeof files> & { readonly proto?: string };

/** The folder of the compiled programs for Node.js. */
export const nodeFolder = await nodePrograms();
/** The path of the Node.js that runs them. */
export const node = await nodeBinary();
const files = { proto: protoPath, ...writeDataFiles(nodeFolder), ...(await certificateFiles()) };

async function commandOf(library: string, job: Job, folder: string): Promise<string[]> {
  if (library === "tonic") return [await tonicProgram(), job.records, ...(job.tls ? [job.certificate, job.key] : [])];
  if (library === "grpc-go") return [await goProgram(job.many?.goSources), JSON.stringify(job)];
  const isLoadOnly = job.many !== undefined && job.ports !== undefined;
  const flags = isLoadOnly ? [] : (process.env["PIPIT_BENCH_NODE_FLAGS"]?.split(" ") ?? []);
  const program = job.textLength === undefined ? library.toLowerCase() : "pipit-text";
  return [
    node,
    ...(job.nodeFlags ?? []),
    ...flags,
    join(folder, job.gateway ? "gateway" : job.many ? "many" : "", `${program}.mjs`),
    JSON.stringify(job),
  ];
}

/** Starts the program of `system`, which is a server unless the job has `ports`. */
export async function start(
  system: SystemName,
  job: JobOptions,
  folder = nodeFolder,
  side?: "client",
): Promise<Program> {
  const library = system.replace("default ", "");
  const command = await commandOf(library, { ...files, ...job, tuned: library === system }, folder);
  if (job.unpinned) return startProgram("unpinned", command);
  return startProgram(side ?? (job.ports === undefined ? "server" : "client"), command);
}

/** Starts `system` on the measured side of a workload, and `partner` on the other. `folder` has the programs of `system`. */
export async function setUpWorkload(
  workload: Workload,
  system: SystemName,
  partner: SystemName,
  folder = nodeFolder,
): Promise<Setup> {
  const isCompiled = system === "tonic" || system.endsWith("grpc-go");
  const warmUp = isCompiled ? { warmUp: 0.1 } : { warmUp: 1, minCalls: workload.minCalls ?? 30_000 };
  if (workload.side === "client") {
    const server = await start(partner, workload);
    const caller = await start(system, { ...workload, ports: [server.port], decode: true }, folder);
    return { caller, measured: [caller], others: [server], ...warmUp };
  }
  const partnerJob = { ...workload, gateway: false, nodeFlags: [] };
  const others = workload.hasClient ? [await start(partner, partnerJob, nodeFolder, "client")] : [];
  const server = await start(system, { ...workload, ...(others[0] && { backend: others[0].port }) }, folder);
  const caller = await start(partner, { ...partnerJob, ports: [server.port] });
  const verify = (calls: number): Promise<void> =>
    workload.gateway
      ? verifyGateway(server, calls, files.certificate)
      : verifyReplies(server.port, workload.tls ? files.certificate : undefined);
  return { caller, measured: [server], others, ...warmUp, verify };
}

/** Starts Pipit on both ends, by default with 64 calls in flight. `folder` has the compiled programs. */
export async function setUpFeature(
  feature: Feature,
  protocol: NonNullable<Load["protocol"]>,
  folder: string,
): Promise<Setup> {
  const plain = { method: "Echo", inFlight: 64, protocol } as const;
  const { tls = false, zod = false, servers: count = 1, warmUp = 1 } = feature;
  const others = feature.nested ? [await start("Pipit", { ...plain, tls, zod }, folder, "client")] : [];
  const job = { ...plain, ...feature, ...(others[0] && { backend: others[0].port }) };
  const servers = await Promise.all(Array.from({ length: count }, () => start("Pipit", job, folder)));
  const caller = await start("Pipit", { ...job, ports: servers.map(({ port }) => port) }, folder);
  return { caller, measured: [caller, ...servers], others, warmUp };
}
