import type { ByteTransport, Transport } from "@pipit/core";
import { openPort } from "@pipit/connection";
import { TransportContext, type GrpcTransportOptions } from "./calls/transport-context.ts";
import { createClientTransport } from "./client/client-transport.ts";
import type { Formats } from "./formats/formats.ts";
import { GrpcWire } from "./server/grpc-wire.ts";

/** Creates a gRPC transport for clients and servers, over any byte streams. */
export function createGrpcTransport(
  streams: ByteTransport,
  formats: Formats,
  options: GrpcTransportOptions = {},
): Transport {
  const context = new TransportContext(formats, options);
  const client = createClientTransport(streams, context);
  const wire = new GrpcWire(client.name, context);
  return { ...client, wire, listen: (where, options) => openPort(streams, [wire], where, options) };
}
