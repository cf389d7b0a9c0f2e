import { installedGrpcPython } from "../../../grpc/peers/install.ts";

/** `PYTHON` has protoc and grpcio. */
export async function install(): Promise<{ readonly PYTHON: string }> {
  return { PYTHON: await installedGrpcPython() };
}
