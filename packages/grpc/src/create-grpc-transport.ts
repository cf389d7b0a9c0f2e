import type { ByteTransport, Method, Transport } from "@pipit/core";
import { openPort } from "@pipit/connection";
import { encodeWhole } from "@pipit/connection/unstable";
import { isSendable } from "./rules/metadata.ts";
import { systemPack, systemUnpack } from "./rules/system-compression.ts";
import type { Pack, Unpack } from "./rules/compression.ts";
import { GrpcClientConnection } from "./client/client-connection.ts";
import type { Formats } from "./formats/formats.ts";
import { GrpcShare, type TakeOther } from "./calls/grpc-share.ts";
import { GrpcWire } from "./server/grpc-wire.ts";

/** Options of {@link createGrpcTransport}. */
export interface GrpcTransportOptions {
  /** Name of the protocol, as registries know it. Default `grpc`. */
  readonly protocol?: string | undefined;
  /** Whether the byte streams use TLS. Default false. */
  readonly isSecure?: boolean | undefined;
  /**
   * Server: gets requests that are not gRPC, or are for a method that does not exist, such as those of browsers or of another protocol over
   * HTTP/2. Default: they are answered with 405, 415 or `unimplemented`.
   */
  readonly others?: TakeOther | undefined;
  /**
   * Server: connections are drained after this time, give or take a tenth, in milliseconds, so that clients which never reconnect by
   * themselves spread over new servers. Default: never.
   */
  readonly maxConnectionAgeMs?: number | undefined;
  /** Unpacks messages of peers that compress. Default: `node:zlib`, in its thread pool. */
  readonly unpack?: Unpack | undefined;
  /** Packs messages of methods with `compress`. Default: the same. */
  readonly pack?: Pack | undefined;
}

/** A transport that speaks gRPC over any byte streams. */
export function createGrpcTransport(
  streams: ByteTransport,
  formats: Formats,
  options: GrpcTransportOptions = {},
): Transport {
  const { protocol = "grpc", isSecure = false, others, maxConnectionAgeMs } = options;
  const { unpack = systemUnpack, pack = systemPack } = options;
  const share = new GrpcShare(formats, isSecure ? "https" : "http", { pack, unpack }, others, maxConnectionAgeMs);
  const wire = new GrpcWire(protocol, share);
  return {
    name: protocol,
    streams,
    wire,
    connect: (address, options) => new GrpcClientConnection(streams, address, options, share),
    ...(protocol === "grpc" ? { wireName: (method) => nameIn(formats, method) } : {}),
    encodeRequest: (method, request) => encodeWhole(formats.of(method).request, request),
    canSendMetadata: isSendable,
    listen: (where, options) => openPort(streams, [wire], where, options),
  };
}

/** The method's name in the `.proto`. Undefined if the contract does not fit, which its calls report. */
function nameIn(formats: Formats, method: Method): string | undefined {
  try {
    return formats.of(method).path.slice(1);
  } catch {
    return undefined;
  }
}
