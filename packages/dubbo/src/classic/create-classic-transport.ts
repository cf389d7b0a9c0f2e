import { Writer } from "@pipit/codec";
import type { ByteTransport, Transport, Wire } from "@pipit/core";
import { openPort } from "@pipit/connection";
import { isReservedName } from "../calls/attachments.ts";
import type { DubboContext } from "../calls/dubbo-context.ts";
import { ClassicClientConnection } from "./client-connection.ts";
import { beginsAsDubbo } from "./frames.ts";
import { ClassicServerConnection } from "./server-connection.ts";
import { writeArguments } from "./write-request.ts";

/** How long a new connection may stay silent, in ms: Java's idle timeout. Java consumers connect before they call. */
const silenceMs = 180_000;

/** Creates a `dubbo://` transport over any byte streams. */
export function createClassicTransport(streams: ByteTransport, context: DubboContext): Transport {
  const wire: Wire = {
    protocol: "dubbo",
    recognises: beginsAsDubbo,
    silenceMs,
    serve: (stream, options) => new ClassicServerConnection(stream, options, context),
  };
  return {
    name: "dubbo",
    streams,
    wire,
    connect: (address, options) => new ClassicClientConnection(streams, address, options, context),
    encodeRequest(method, request) {
      const out = new Writer(256);
      writeArguments(out, context, method, request);
      return out.take();
    },
    canSendMetadata: (name) => !isReservedName(name),
    listen: (where, options) => openPort(streams, [wire], where, options),
  };
}
