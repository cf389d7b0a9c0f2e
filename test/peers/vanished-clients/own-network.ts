// When imported, runs this test file again in a network namespace of its own, so that its packet filter affects nobody else.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { enterOwnNetwork } from "../../../tooling/own-network.ts";

enterOwnNetwork();
// On the hook `output`, the sender's kernel would learn that its packet was dropped.
nft("add table ip test; add chain ip test input { type filter hook input priority 0; }");

/** From now on, loses every packet between two ports of this namespace, in both directions. */
export function dropPackets(port: number, otherPort: number): void {
  nft(`add rule ip test input tcp sport ${port} tcp dport ${otherPort} drop`);
  nft(`add rule ip test input tcp sport ${otherPort} tcp dport ${port} drop`);
}

/** Makes this namespace give up on an unacknowledged packet after about 12 seconds, instead of 15 minutes. */
export function shortenRetransmissions(): void {
  writeFileSync("/proc/sys/net/ipv4/tcp_retries2", "5");
}

function nft(commands: string): void {
  execFileSync("nft", [commands]);
}
