import { installDebianPackages } from "../../../tooling/debian-packages.ts";

/** The tests drop packets with nftables, in a network namespace of their own. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  await installDebianPackages({ ip: "iproute2", nft: "nftables", unshare: "util-linux" });
  return {};
}
