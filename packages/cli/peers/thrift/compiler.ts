import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";

/**
 * Runs Thrift's compiler, and returns what it says of a file as JSON.
 *
 * @param folder where the file is, and where the JSON is written
 * @throws Error with the compiler's messages if it refuses the file
 */
export function describeByThrift(folder: string, file: string): unknown {
  const compiler = process.env["THRIFT"];
  if (compiler === undefined)
    throw new Error('Run this by "npm run test:peers -- cli/peers/thrift", which sets THRIFT');
  // It hangs on some mistakes.
  const options = { encoding: "utf8", timeout: 20_000 } as const;
  const { status, stdout, stderr } = spawnSync(compiler, ["--gen", "json", "-o", folder, join(folder, file)], options);
  if (status !== 0) throw new Error(stdout + stderr);
  return JSON.parse(readFileSync(join(folder, "gen-json", `${basename(file, ".thrift")}.json`), "utf8"));
}
