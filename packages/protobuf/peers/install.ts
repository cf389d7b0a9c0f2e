import { join } from "node:path";
import { installedPython, installedTool } from "../../../tooling/tools.ts";

/** Packages of PyPI with protoc, its Python library, and the parts of googleapis that people import. */
const pythonPackages = ["grpcio-tools==1.86.1", "googleapis-common-protos==1.76.1"];

/** Packages of npm with the `.proto` files of gRPC, and the folders that have them. */
const protoPackages = [
  ["grpc-health-check", "2.1.0", ["proto"]],
  ["@grpc/reflection", "1.0.4", ["build/proto"]],
  ["@grpc/grpc-js", "1.14.7", ["proto", "proto/xds", "proto/protoc-gen-validate"]],
] as const;

/** Other implementations in JavaScript. */
const protobufjs = ["protobufjs", "8.8.1"] as const;
const protobufEs = ["@bufbuild/protobuf", "2.17.0"] as const;

/**
 * `PROTOBUFJS` and `PROTOBUF_ES` are their folders; `PYTHON` has protoc as `grpc_tools.protoc`; `GRPC_PROTOS` are folders
 * for protoc's `--proto_path`, with `:` between them.
 */
export async function install(): Promise<{
  PYTHON: string;
  PROTOBUFJS: string;
  PROTOBUF_ES: string;
  GRPC_PROTOS: string;
}> {
  const python = await installedPython("protobuf", pythonPackages);
  const folders: string[] = [];
  for (const [name, version, inside] of protoPackages) {
    const folder = await installedTool(name, version);
    folders.push(...inside.map((part) => join(folder, part)));
  }
  return {
    PYTHON: python,
    PROTOBUFJS: await installedTool(...protobufjs),
    PROTOBUF_ES: await installedTool(...protobufEs),
    GRPC_PROTOS: folders.join(":"),
  };
}
