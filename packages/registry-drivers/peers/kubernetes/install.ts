import { installDebianPackages } from "../../../../tooling/debian-packages.ts";
import { installedFromConda } from "../../../../tooling/tools.ts";

/** The control plane of Kubernetes and its DNS server, as programs without containers. `KUBERNETES` is their folder. */
export async function install(): Promise<{ KUBERNETES: string }> {
  await installDebianPackages({ etcd: "etcd-server", ip: "iproute2" });
  const packages = ["kubernetes-server=1.34", "kubernetes-client=1.34", "coredns=1.8"];
  return { KUBERNETES: await installedFromConda("kubernetes-1.34", packages) };
}
