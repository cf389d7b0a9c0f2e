import { cpus } from "node:os";
import { pipitCommit } from "./version.ts";

/** Describes where figures were measured: Pipit, Node and the machine. */
export function machineLine(): string {
  const models = cpus().map(({ model }) => model.trim());
  return `Pipit at ${pipitCommit()}, Node ${process.version}, ${process.platform} ${process.arch}, ${models.length} × ${models[0] ?? "unknown CPU"}`;
}
