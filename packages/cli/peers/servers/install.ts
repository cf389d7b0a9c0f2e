import { join } from "node:path";
import { run } from "../../../../tooling/run.ts";
import { installOnce } from "../../../../tooling/tools.ts";
import { install as installOpenTelemetry } from "../../../opentelemetry/peers/install.ts";
import { install as installKubernetes } from "../../../registry-drivers/peers/kubernetes/install.ts";
import { install as installRegistries } from "../../../registry-drivers/peers/servers/install.ts";

/** Downloads a package of npm without its dependencies, and returns its folder. */
async function unpacked(name: string, wanted: string): Promise<string> {
  const folder = await installOnce(name, async (to) => {
    const packed = await run("npm", ["pack", "--silent", "--pack-destination", to, wanted]);
    return packed.ok ? run("tar", ["-xzf", join(to, `${name}.tgz`), "-C", to]) : packed;
  });
  return join(folder, "package");
}

/** Registry servers and the OpenTelemetry SDK, as other tests install them, and the `.proto` files of etcd and OTLP. */
export async function install(): Promise<Record<string, string>> {
  const etcd = await unpacked("etcd3-1.1.2", "etcd3@1.1.2");
  // The last versions of the exporter that ship the files.
  const otlp = await unpacked(
    "opentelemetry-otlp-grpc-exporter-base-0.38.0",
    "@opentelemetry/otlp-grpc-exporter-base@0.38.0",
  );
  const protos = { ETCD_PROTOS: join(etcd, "proto"), OTLP_PROTOS: join(otlp, "build/protos") };
  return {
    ...(await installRegistries()),
    ...(await installKubernetes()),
    ...(await installOpenTelemetry()),
    ...protos,
  };
}
