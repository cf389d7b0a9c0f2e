import { SlabPool } from "@pipit/connection/unstable";
import { type ByteTransport, encodeMessage, type Transport } from "@pipit/core";
import { ConfirmedMethods } from "./session/bindings/confirmed-methods.ts";
import { SchemaPool } from "./session/bindings/foreign-schemas.ts";
import { SessionClientConnection } from "./session/connection/client-connection.ts";
import type { TransportContext } from "./session/session.ts";
import type { Compression } from "./system/compression.ts";

/** The write buffer pool. Shared by all transports, since each may have just one mostly idle connection. */
const slabs = new SlabPool();

const schemas = new SchemaPool();

/** Returns the state that all connections of a transport share, at clients and servers. */
export function transportContext(compression: Compression | undefined): TransportContext {
  return { slabs, schemas, compression };
}

/** Creates the client half of the native protocol. A bundle that uses only this half contains no server code. */
export function createClientTransport(
  streams: Pick<ByteTransport, "connect">,
  compression?: Compression,
): Pick<Transport, "connect" | "encodeRequest"> {
  const context = transportContext(compression);
  const confirmed = new ConfirmedMethods();
  return {
    encodeRequest: (method, request) => encodeMessage(method, "request", request, { copy: false }),
    connect: (address, options) => new SessionClientConnection(streams, address, options, context, confirmed),
  };
}
