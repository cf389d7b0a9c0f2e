import { cpus } from "node:os";

/** Describes how the numbers were measured: Node, machine, command. */
export function machineLine(nodeVersion = process.version): string {
  const models = cpus().map(({ model }) => model.trim());
  const command = `npm run bench -- ${process.env["PIPIT_BENCH_COMMAND"] ?? process.argv.slice(1).join(" ")}`;
  return `Node ${nodeVersion}, ${process.platform} ${process.arch}, ${models.length} × ${models[0] ?? "unknown CPU"}, \`${command}\``;
}
