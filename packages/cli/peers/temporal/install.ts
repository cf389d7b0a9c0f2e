import { installedGrpcPython } from "../../../grpc/peers/install.ts";

/** `PYTHON` has grpcio and protoc. */
export async function install(): Promise<Record<"PYTHON", string>> {
  return { PYTHON: await installedGrpcPython() };
}
