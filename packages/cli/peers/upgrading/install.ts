import { installedPython } from "../../../../tooling/tools.ts";

/** `PYTHON` has protoc and grpcio. */
export async function install(): Promise<{ readonly PYTHON: string }> {
  return { PYTHON: await installedPython("grpc", ["grpcio-tools==1.86.0", "grpcio-status==1.86.0"]) };
}
