import { fileURLToPath } from "node:url";
import { type RunningNodes, startNodes } from "@pipit/nodes";

/** Starts three nodes. @param postgres address of a database; without it they share an SQLite file */
export async function startCache(postgres?: string): Promise<RunningNodes> {
  // Not quoted, as it may have a password.
  if (postgres !== undefined && !/^postgres(ql)?:\/\//.test(postgres)) {
    throw new TypeError("Expected the address of a database such as postgres://user:password@host/name");
  }
  const sources = fileURLToPath(new URL(".", import.meta.url));
  return startNodes({ sources, ids: ["a", "b", "c"], settings: { postgres } });
}
