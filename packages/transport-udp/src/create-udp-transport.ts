import { encodeMessage, type Transport } from "@pipit/core";
import { UdpConnection } from "./client/connection.ts";
import type { Settings } from "./format/settings.ts";
import { UdpListener } from "./server/listener.ts";
import type { DatagramSockets } from "./sockets/sockets.ts";

/** Creates the UDP transport over any datagram sockets. */
export function createUdpTransport(sockets: DatagramSockets, settings: Settings): Transport {
  return {
    name: "udp",
    protocol: "udp",
    encodeRequest: (method, request) => encodeMessage(method, "request", request, { copy: false }),
    connect: (address, options) => new UdpConnection(sockets, address, options, settings),
    async listen(where, options) {
      const listener = new UdpListener(options, settings);
      // A request from the millisecond in which the listener was created may have gone to an earlier server.
      await new Promise<void>((resolve) => options.clock.after(2, resolve));
      return listener.bind(sockets, where);
    },
  };
}
