import { join } from "node:path";
import { nodePrograms } from "../support/node-programs.ts";
import { nodeFlags } from "../support/options.ts";
import { type Program, startProgram } from "../support/processes.ts";

const programsOf = nodePrograms("http", ["server.ts", "rows/server.ts"]);

/** Starts one of the two server programs, with the packages of `checkout` if it is given. */
export function startServer(
  program: "server" | "rows/server",
  args: readonly string[],
  checkout?: string,
): Promise<Program> {
  return startProgram("server", [
    process.execPath,
    ...nodeFlags,
    join(programsOf(checkout), `${program}.mjs`),
    ...args,
  ]);
}
