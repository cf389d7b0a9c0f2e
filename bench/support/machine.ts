import { cpus } from "node:os";
import { pipitVersion } from "./version.ts";

/** Describes how the numbers were measured: Pipit, Node, machine, command. */
export function machineLine(nodeVersion = process.version): string {
  const models = cpus().map(({ model }) => model.trim());
  const command = `npm run bench -- ${process.env["PIPIT_BENCH_COMMAND"] ?? process.argv.slice(1).join(" ")}`;
  return `Pipit ${pipitVersion()}, Node ${nodeVersion}, ${process.platform} ${process.arch}, ${models.length} × ${models[0] ?? "unknown CPU"}, \`${command}\``;
}
