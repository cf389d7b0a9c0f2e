// `npm run bench -- NAME [OPTIONS]` runs `bench/NAME.ts`. The libraries it compares with are installed on first use: they do not belong to
// the workspaces. It measures the built packages, as they are published.
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { root } from "../tooling/repository.ts";

const folder = join(root, "bench");
const [name, ...rest] = process.argv.slice(2);
const file = join(folder, `${name}.ts`);
if (name === undefined || !existsSync(file)) {
  const names = readdirSync(folder).filter((entry) => entry.endsWith(".ts"));
  console.error(`No bench is called "${name ?? ""}": there are ${names.map((entry) => entry.slice(0, -3)).join(", ")}`);
  process.exit(2);
}
if (!existsSync(join(folder, "node_modules"))) runOrExit("npm", ["ci", "--prefix", folder, "--no-audit", "--no-fund"]);
runOrExit("npm", ["run", "--silent", "build"]);
runOrExit(process.execPath, ["--import", "tsx", file, ...rest]);

function runOrExit(command: string, args: readonly string[]): void {
  const { status, error } = spawnSync(command, args, { cwd: root, stdio: "inherit" });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}
