import { installLibraries } from "../../../../tooling/libraries.ts";
import { installedGrpcPython } from "../../../grpc/peers/install.ts";

/** `PYTHON` has grpcio and protoc. `GRPC_MODULES` is a `node_modules` folder with grpc-js and its loader. */
export async function install(): Promise<Record<"PYTHON" | "GRPC_MODULES", string>> {
  const libraries = await installLibraries("grpc-js-loader", ["@grpc/grpc-js@1.14.7", "@grpc/proto-loader@0.8.1"]);
  return { PYTHON: await installedGrpcPython(), GRPC_MODULES: `${libraries}/node_modules` };
}
