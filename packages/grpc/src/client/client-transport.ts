import type { ByteTransport, Method, Transport } from "@pipit/core";
import { withUnvalidatedRequest } from "@pipit/core/internal";
import { encodeWhole, roundTrip } from "@pipit/connection/internal";
import type { TransportContext } from "../calls/transport-context.ts";
import type { Formats } from "../formats/formats.ts";
import { isSendable } from "../rules/metadata.ts";
import { GrpcClientConnection } from "./client-connection.ts";
import { streamsByUrl } from "./request-target.ts";

/** The client half of a gRPC transport. Imports nothing from `server/`, so that bundlers can drop the server half. */
export function createClientTransport(streams: ByteTransport, context: TransportContext): Transport {
  const { formats } = context;
  const { protocol = "grpc" } = context.options;
  const streamsFor = streamsByUrl(streams, "h2");
  return {
    name: protocol,
    isHttp: true,
    // Clients select their endpoints in a registry by `wire.protocol`.
    wire: { protocol, recognises: cannotListen, prepare: cannotListen, serve: cannotListen },
    streams,
    connect: (address, options) => new GrpcClientConnection(streamsFor(options.url), address, options, context),
    ...(protocol === "grpc" ? { wireName: (method) => protoName(formats, method) } : {}),
    encodeRequest: (method, request) => encodeWhole(formats.of(method).request, request),
    ...(formats.checkMethod ? { checkMethod: formats.checkMethod.bind(formats) } : { appliesMaxRequestBytes: true }),
    copyRequest: (method, request) => roundTrip(formats.of(withUnvalidatedRequest(method)).request, request),
    canSendMetadata: isSendable,
    listen: () => new Promise(cannotListen),
  };
}

function cannotListen(): never {
  throw new TypeError("Cannot listen: grpcClient() is a client-only transport; use grpc() for servers");
}

/** The method's name in the `.proto` file. Undefined if the contract is incompatible, which its calls report. */
function protoName(formats: Formats, method: Method): string | undefined {
  try {
    return formats.of(method).path.slice(1);
  } catch {
    return undefined;
  }
}
