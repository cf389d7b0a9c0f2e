import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { installedGrpcJs, installedGrpcPython } from "../../../packages/grpc/peers/install.ts";
import { installedCompiler, installPythonPeer } from "../../../packages/thrift/peers/install.ts";

/** `THRIFT_USERS` is the folder of the Python code that Apache's compiler generates from users.thrift. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const [grpcJs, grpcPython, thrift] = await Promise.all([
    installedGrpcJs(),
    installedGrpcPython(),
    installPythonPeer(),
  ]);
  const generate = await installedCompiler();
  const file = fileURLToPath(new URL("users.thrift", import.meta.url));
  return {
    GRPC_JS: grpcJs,
    PYTHON_WITH_GRPC: grpcPython,
    PYTHON_WITH_THRIFT: thrift.PYTHON,
    THRIFT_USERS: await generate(join(tmpdir(), "pipit-tools", "thrift-users"), "py", file),
  };
}
