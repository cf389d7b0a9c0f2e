import type { Transport } from "@pipit/core";
import { systemCompression } from "@pipit/protocol";
import { createClientTransport } from "@pipit/protocol/internal";
import { connect } from "./sockets/connect.ts";
import { socketOptions } from "./sockets/socket-options.ts";

/** The client half of `tcp()` with its default options. A bundle that uses only this half contains no server code. */
export function tcpClient(): Transport {
  const sockets = socketOptions(true);
  return {
    ...createClientTransport(
      { connect: (address, options) => connect(address, options, sockets, undefined) },
      systemCompression,
    ),
    name: "pipit",
    protocol: "pipit",
    listen: () => Promise.reject(new TypeError("This transport is for clients. Listen with tcp()")),
  };
}
