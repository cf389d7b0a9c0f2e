/** Starts the processes of a system for a workload. */
import { join } from "node:path";
import type { RunningSide } from "../support/compare.ts";
import { nodePrograms } from "../support/node-programs.ts";
import { nodeFlags, options } from "../support/options.ts";
import { type Program, sideOf, startProgram } from "../support/processes.ts";
import { writeDataFiles } from "./data-files.ts";
import { verifyGateway } from "./gateway/verify.ts";
import { certificateFiles } from "../support/certificate.ts";
import { goProgram, protoPath, tonicProgram } from "./install.ts";
import type { Job } from "./program.ts";
import { verifyReplies } from "./verify.ts";
import type { Load, SystemName, Workload } from "./workloads.ts";

type JobOptions = Omit<Job, "tuned" | keyof typeof files> & { readonly proto?: string };

/** Returns the folder of the compiled programs for Node.js. */
export const programsOf = nodePrograms("realistic", [
  "pipit.ts",
  "pipit-text.ts",
  "grpc-js.ts",
  "gateway/pipit.ts",
  "gateway/grpc-js.ts",
  "many/pipit.ts",
  "many/grpc-js.ts",
]);
const files = { proto: protoPath, ...writeDataFiles(programsOf()), ...(await certificateFiles()) };
/** The other end of the measured calls. */
const partner = options.quick ? "default grpc-js" : "default grpc-go";

async function commandOf(library: string, job: Job, checkout: string | undefined): Promise<string[]> {
  if (library === "tonic") return [await tonicProgram(), job.records, ...(job.tls ? [job.certificate, job.key] : [])];
  if (library === "grpc-go") return [await goProgram(job.many?.goSources), JSON.stringify(job)];
  const isLoadOnly = job.many !== undefined && job.ports !== undefined;
  const program = job.textLength === undefined ? library.toLowerCase() : "pipit-text";
  return [
    process.execPath,
    ...(job.nodeFlags ?? []),
    ...(isLoadOnly ? [] : nodeFlags),
    join(programsOf(checkout), job.gateway ? "gateway" : job.many ? "many" : "", `${program}.mjs`),
    JSON.stringify(job),
  ];
}

/** Starts the program of `system`, which is a server unless the job has `ports`. */
export async function start(system: SystemName, job: JobOptions, checkout?: string, core?: "client"): Promise<Program> {
  const library = system.replace("default ", "");
  const command = await commandOf(library, { ...files, ...job, tuned: library === system }, checkout);
  if (job.unpinned) return startProgram("unpinned", command);
  return startProgram(core ?? (job.ports === undefined ? "server" : "client"), command);
}

/** Starts `system` on the measured end of a workload, and its partner on the other. */
export async function startWorkload(workload: Workload, system: SystemName, checkout?: string): Promise<RunningSide> {
  if (workload.side === "client") {
    const server = await start(partner, workload);
    const caller = await start(system, { ...workload, ports: [server.port], decode: true }, checkout);
    return sideOf(caller, [caller], [server]);
  }
  const partnerJob = { ...workload, gateway: false, nodeFlags: [] };
  const others = workload.gateway ? [await start(partner, partnerJob, undefined, "client")] : [];
  const server = await start(system, { ...workload, ...(others[0] && { backend: others[0].port }) }, checkout);
  const caller = await start(partner, { ...partnerJob, ports: [server.port] });
  const verify = (calls: number): Promise<void> =>
    workload.gateway
      ? verifyGateway(server, calls, files.certificate)
      : verifyReplies(server.port, workload.tls ? files.certificate : undefined);
  return { ...sideOf(caller, [server], others), verify };
}

/** Starts Pipit on both ends, and measures both. */
export async function startBothEnds(load: Load, checkout?: string): Promise<RunningSide> {
  const server = await start("Pipit", load, checkout);
  const caller = await start("Pipit", { ...load, ports: [server.port] }, checkout);
  return sideOf(caller, [caller, server]);
}
