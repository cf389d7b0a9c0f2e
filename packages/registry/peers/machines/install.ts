import { installDebianPackages } from "../../../../tooling/debian-packages.ts";

/** What plain machines with Debian have. */
export async function install(): Promise<Record<string, string>> {
  await installDebianPackages({ "/lib/systemd/systemd": "systemd", ip: "iproute2", curl: "curl" });
  return {};
}
