import { execFileSync, spawnSync } from "node:child_process";

const mark = "PIPIT_OWN_NETWORK";

/** Runs this program again in a network namespace of its own, and exits with its status. Returns only in that run. */
export function enterOwnNetwork(): void {
  if (process.env[mark] === undefined) {
    const node = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
    const env = { ...process.env, [mark]: "1" };
    const { status, error } = spawnSync("unshare", ["--net", ...node], { stdio: "inherit", env });
    if (error !== undefined) console.error(`Cannot run unshare: ${error.message}`);
    process.exit(status ?? 1);
  }
  execFileSync("ip", ["link", "set", "lo", "up"]);
}
