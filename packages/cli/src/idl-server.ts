/** Support for `--idl`: the contracts and the transport for calling a gRPC or Thrift server. */
import type { GrpcOptions } from "@pipit/grpc";
import { readProto } from "@pipit/protobuf";
import { readThrift, thrift } from "@pipit/thrift";
import type { Service, Transport } from "@pipit/core";
import { UsageError } from "./command-line.ts";
import { contractOf } from "./contracts.ts";
import { describeProto } from "./idl/proto/describe-proto.ts";
import { describeThrift } from "./idl/thrift/describe-thrift.ts";
import { readIfThere } from "./node-files.ts";

/** The contracts of a `.proto` or `.thrift` file. @throws UsageError for any other file type */
export function contractsOfIdl(path: string): readonly Service[] {
  const services = isThrift(path)
    ? describeThrift(readThrift(path, readIfThere))
    : describeProto(readProto(path, readIfThere, process.cwd()));
  return services.map(contractOf);
}

/**
 * The transport for the server that an IDL file describes.
 *
 * @param style the value of `--thrift`, such as `compact,buffered`
 * @throws UsageError for an unknown style
 */
export async function idlTransport(
  path: string,
  style: string | undefined,
  tls: GrpcOptions["tls"],
): Promise<Transport> {
  if (!isThrift(path)) return grpcTransport(path, tls);
  const words = style?.split(",").map((word) => word.trim()) ?? [];
  const wrong = words.find((word) => !styles.has(word));
  if (wrong !== undefined) throw new UsageError(`--thrift takes ${[...styles].join(", ")}, got "${wrong}"`);
  return thrift({
    idl: path,
    protocol: words.includes("compact") ? "compact" : "binary",
    framed: !words.includes("buffered"),
    multiplexed: words.includes("multiplexed"),
    tls,
  });
}

const styles: ReadonlySet<string> = new Set(["compact", "buffered", "multiplexed"]);

function isThrift(path: string): boolean {
  const [, extension] = /\.(proto|thrift)$/i.exec(path) ?? [];
  if (extension === undefined) throw new UsageError(`--idl takes a .proto or .thrift, got ${path}`);
  return extension.toLowerCase() === "thrift";
}

/** A gRPC transport. The package is loaded on demand, because most commands do not need it. */
export async function grpcTransport(proto: GrpcOptions["proto"], tls: GrpcOptions["tls"]): Promise<Transport> {
  const { grpc } = await import("@pipit/grpc");
  return grpc({ proto, tls });
}
