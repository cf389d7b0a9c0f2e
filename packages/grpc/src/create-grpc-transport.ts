import type { ByteTransport, Transport } from "@pipit/core";
import { openPort } from "@pipit/connection";
import { GrpcShare, type GrpcTransportOptions } from "./calls/grpc-share.ts";
import { createClientTransport } from "./client/client-transport.ts";
import type { Formats } from "./formats/formats.ts";
import { GrpcWire } from "./server/grpc-wire.ts";

/** Creates a gRPC transport for clients and servers, over any byte streams. */
export function createGrpcTransport(
  streams: ByteTransport,
  formats: Formats,
  options: GrpcTransportOptions = {},
): Transport {
  const share = new GrpcShare(formats, options);
  const client = createClientTransport(streams, share);
  const wire = new GrpcWire(client.name, share);
  return { ...client, wire, listen: (where, options) => openPort(streams, [wire], where, options) };
}
