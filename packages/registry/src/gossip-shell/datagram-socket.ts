import type { Socket } from "node:dgram";
import { ipVersion, parseIpPort } from "../support/address.ts";
import { builtin } from "../system/builtin.ts";
import { peerAddress } from "./gossip-streams.ts";

/** Requested SO_RCVBUF, about 1,000 datagrams. The kernel may grant less, and drops datagrams on overflow. */
const receiveBufferBytes = 1 << 20;

/** A bound UDP socket, with addresses as `host:port`. */
export interface DatagramSocket {
  /** Sends a copy of the bytes as one UDP datagram. Does nothing if `to` is not an IP address with a port. */
  send(to: string, bytes: Uint8Array): void;
  /** Closes the socket. Idempotent. */
  close(): void;
}

/**
 * Binds a UDP socket.
 *
 * @throws Error of the system, such as `EADDRINUSE`.
 */
export async function openDatagramSocket(
  port: number,
  host: string,
  onMessage: (from: string, bytes: Uint8Array) => void,
): Promise<DatagramSocket> {
  const version = ipVersion(host);
  const socket = builtin("node:dgram").createSocket({
    type: version === 6 ? "udp6" : "udp4",
    // The host is always an IP address. Without this, Node would look it up at each send.
    lookup: (address, _options, callback) => callback(null, address, ipVersion(address)),
  });
  await new Promise<void>((resolve, reject) => {
    socket.once("error", reject);
    socket.bind({ port, address: host, exclusive: true }, () => {
      socket.off("error", reject);
      resolve();
    });
  }).catch((error: unknown) => {
    socket.close();
    throw error;
  });
  // Send errors and ICMP errors are treated as packet loss.
  socket.on("error", ignore);
  growReceiveBuffer(socket);
  let closed = false;
  socket.on("message", (bytes, { address, port: fromPort }) => {
    if (!closed) onMessage(peerAddress(address, fromPort), bytes);
  });
  return {
    send(to, bytes) {
      if (closed) return;
      const target = parseIpPort(to);
      if (target === undefined) return;
      // A socket bound to `::` reaches IPv4 peers through IPv4-mapped addresses.
      const to4 = version === 6 && ipVersion(target.host) === 4;
      socket.send(Buffer.from(bytes), target.port, to4 ? `::ffff:${target.host}` : target.host, ignore);
    },
    close() {
      if (closed) return;
      closed = true;
      socket.close();
    },
  };
}

function growReceiveBuffer(socket: Socket): void {
  try {
    socket.setRecvBufferSize(receiveBufferBytes);
  } catch {
    // Keep the default size.
  }
}

function ignore(): void {}
