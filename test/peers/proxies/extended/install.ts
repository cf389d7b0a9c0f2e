import { installedGrpcJs } from "../../../../packages/grpc/peers/install.ts";

/** `GRPC_JS` is the folder of the package grpc-js. Each proxy is installed when it first starts. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  return { GRPC_JS: await installedGrpcJs() };
}
