import type { ListenAddress, StreamPeer } from "@pipit/core";
import { formatAddress, isLoopback, plainIp } from "@pipit/core/internal";

/** The IP address and port of a socket. */
export interface SocketAddress {
  readonly address: string;
  readonly port: number;
}

/** A datagram socket. Failed sends count as loss. */
export interface DatagramSocket extends SocketAddress {
  /** Sends `bytes`, which must not change afterwards. A connected socket needs no `to`. */
  send(bytes: Uint8Array, to?: SocketAddress): void;
  /** Whether datagrams are queued in this process, because the kernel's send buffer is full. Default: never. */
  isBackedUp?(): boolean;
  /** Resolves the peer's name again, and returns whether it has lost this address. Absent if there is no name. */
  hasMoved?: (() => Promise<boolean>) | undefined;
  close(): void;
}

/** Events of a socket. The handler owns the bytes. */
export interface DatagramHandler {
  onDatagram(bytes: Uint8Array, from: SocketAddress): void;
  /** The network reported that the peer of a connected socket is unreachable (ICMP). */
  onUnreachable?(error: unknown): void;
}

/** Called when a DNS lookup starts. Its result is called when the lookup has succeeded. */
export type LookupListener = (host: string) => () => void;

/** Opens datagram sockets: the system's, or those of a simulation. */
export interface DatagramSockets {
  /** Opens a socket that talks only to `address`, and has that peer's IP address. It never keeps the process alive. */
  connect(address: string, handler: DatagramHandler, onLookup?: LookupListener): Promise<DatagramSocket>;
  bind(where: ListenAddress, handler: DatagramHandler): Promise<DatagramSocket>;
}

/** Describes a remote socket to clients and servers. */
export function peerAt({ address, port }: SocketAddress, secure: boolean): StreamPeer {
  return { address: formatAddress(plainIp(address), port), secure, local: isLoopback(address) };
}
