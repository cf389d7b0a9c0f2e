// Tested in packages/conformance/test/protocols/tcp-keepalive.test.ts.
import type { ByteTransport, Transport } from "@pipit/core";
import { createServerTransport } from "@pipit/protocol/internal";
import { systemCompression } from "@pipit/protocol";
import { listen } from "./sockets/listen.ts";
import { acceptedSocketOptions } from "./sockets/socket-options.ts";

/** The server half of `tcp()` with its default options. A bundle that uses only this half contains no client or TLS. */
export function tcpServer(): Transport {
  const sockets = acceptedSocketOptions(true);
  const streams: ByteTransport = {
    name: "tcp",
    connect: cannotConnect,
    listen: (where, accept, options = {}) => listen(where, accept, options, sockets, undefined),
  };
  return { ...createServerTransport(streams, systemCompression), connect: cannotConnect };
}

function cannotConnect(): never {
  throw new TypeError("This transport is for servers. Connect with tcp()");
}
