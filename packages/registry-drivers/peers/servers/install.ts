import { installDebianPackages } from "../../../../tooling/debian-packages.ts";
import { installConsul } from "./consul-server.ts";

/** Registry servers from Debian and conda-forge. They are not started: each test starts its own. */
export async function install(): Promise<Record<string, string>> {
  await installDebianPackages({ etcd: "etcd-server", "/usr/share/java/zookeeper.jar": "zookeeper" });
  return installConsul();
}
