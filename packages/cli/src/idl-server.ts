/** What it takes to call a server that speaks gRPC or Thrift: the contracts of its `.proto` or `.thrift`, and a transport. */
import type { GrpcOptions } from "@pipit/grpc";
import { readProto } from "@pipit/protobuf";
import { readThrift } from "@pipit/thrift";
import type { Service, Transport } from "@pipit/core";
import { UsageError } from "./command-line.ts";
import { contractOf } from "./contracts.ts";
import { describeProto } from "./idl/proto/describe-proto.ts";
import { describeThrift } from "./idl/thrift/describe-thrift.ts";
import { readIfThere } from "./node-files.ts";

/** The contracts of a `.proto` or `.thrift`. @throws UsageError for another file */
export function contractsOfIdl(path: string): readonly Service[] {
  const services = isThrift(path)
    ? describeThrift(readThrift(path, readIfThere))
    : describeProto(readProto(path, readIfThere, process.cwd()));
  return services.map(contractOf);
}

/**
 * The transport for a server with this file.
 *
 * @param style how it speaks Thrift, as the user has typed it: `compact,buffered`
 * @throws UsageError if the package for gRPC is not installed, or for an unknown style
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
  const { thrift } = await import("@pipit/thrift");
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
  const [, ending] = /\.(proto|thrift)$/i.exec(path) ?? [];
  if (ending === undefined) throw new UsageError(`--idl takes a .proto or .thrift, got ${path}`);
  return ending.toLowerCase() === "thrift";
}

/** @throws UsageError if the package for gRPC is not installed */
export async function grpcTransport(proto: GrpcOptions["proto"], tls: GrpcOptions["tls"]): Promise<Transport> {
  try {
    const { grpc } = await import("@pipit/grpc"); // not every user of the command needs it
    return grpc({ proto, tls });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_MODULE_NOT_FOUND") throw error;
    throw new UsageError("This needs a package for gRPC: npm install @pipit/grpc", { cause: error });
  }
}
