// When imported, runs this test file again in a network namespace of its own, so that its packet filter affects nobody else.
import { execFileSync, spawnSync } from "node:child_process";

const mark = "PIPIT_OWN_NETWORK";

if (process.env[mark] === undefined) {
  const node = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, [mark]: "1" };
  const { status, error } = spawnSync("unshare", ["--net", ...node], { stdio: "inherit", env });
  if (error !== undefined) console.error(`Cannot run unshare: ${error.message}`);
  process.exit(status ?? 1);
}
execFileSync("ip", ["link", "set", "lo", "up"]);
// On the hook `output`, the sender's kernel would learn that its packet was dropped.
nft("add table ip test; add chain ip test input { type filter hook input priority 0; }");

/** From now on, loses every packet between two ports of this namespace, in both directions. */
export function dropPackets(port: number, otherPort: number): void {
  nft(`add rule ip test input tcp sport ${port} tcp dport ${otherPort} drop`);
  nft(`add rule ip test input tcp sport ${otherPort} tcp dport ${port} drop`);
}

function nft(commands: string): void {
  execFileSync("nft", [commands]);
}
