import { install as installDubbo } from "../../../../../packages/dubbo/peers/install.ts";
import { installedGrpcPython } from "../../../../../packages/grpc/peers/install.ts";
import { installPythonPeer } from "../../../../../packages/thrift/peers/install.ts";

/** The peers of three packages. `PYTHON` has Thrift, and `GRPC_PYTHON` has grpcio. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { ...(await installDubbo()), ...(await installPythonPeer()), GRPC_PYTHON: await installedGrpcPython() };
}
