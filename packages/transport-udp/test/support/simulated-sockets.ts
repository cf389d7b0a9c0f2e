import { type Clock, RpcError } from "@pipit/core";
import { type DatagramConditions, type DatagramNetwork, datagramNetwork, seededRandom } from "@pipit/simulation";
import type { DatagramHandler, DatagramSocket, DatagramSockets, SocketAddress } from "../../src/sockets/sockets.ts";

/** A datagram as it was sent. */
export interface Datagram {
  readonly from: SocketAddress;
  readonly to: SocketAddress;
  readonly bytes: Uint8Array;
}

const nameOf = ({ address, port }: SocketAddress): string => `${address}:${port}`;

/** Datagram sockets on a seeded network, in virtual time. */
export class SimulatedSockets {
  readonly network: DatagramNetwork;
  /** Every datagram that a socket has sent, even if it was lost. */
  readonly sent: Datagram[] = [];
  /** Sees each datagram that is sent, and returns false to drop it. */
  filter: (datagram: Datagram) => boolean = () => true;
  /** Whether a datagram to a closed port is answered with an ICMP error. */
  sendsIcmp = true;
  /** Whether the send buffers of all sockets are full. */
  isBackedUp = false;
  /** The IP addresses of host names. */
  readonly names = new Map<string, string>();
  /** The port of the next client socket. */
  nextPort = 40_000;
  readonly #clock: Clock;
  readonly #handlers = new Map<string, DatagramHandler>();

  constructor(clock: Clock, seed: number, conditions: Partial<DatagramConditions> = {}) {
    this.#clock = clock;
    this.network = datagramNetwork(seededRandom(seed), conditions);
  }

  /** Returns the sockets of the machine with this IP address. */
  host(address: string): DatagramSockets {
    return {
      connect: async (target, handler) => {
        const [host = "", port] = target.split(":");
        const peer = { address: this.names.get(host) ?? host, port: Number(port) };
        const hasMoved = this.names.has(host) ? async () => this.names.get(host) !== peer.address : undefined;
        return { ...this.#open({ address, port: this.nextPort++ }, handler, peer), hasMoved };
      },
      bind: async ({ port = 0 }, handler) => this.#open({ address, port: port || this.nextPort++ }, handler),
    };
  }

  /** Hands a datagram to its receiver at once, as a late duplicate does. */
  deliver({ from, to, bytes }: Datagram): void {
    const handler = this.#handlers.get(nameOf(to));
    if (handler !== undefined) handler.onDatagram(new Uint8Array(bytes), from);
    else if (this.sendsIcmp) this.notify({ from, to, bytes }, "ECONNREFUSED");
  }

  /** Reports an ICMP error to the sender of a datagram. */
  notify({ from }: Datagram, code: string): void {
    this.#handlers.get(nameOf(from))?.onUnreachable?.({ code });
  }

  #open(own: SocketAddress, handler: DatagramHandler, peer?: SocketAddress): DatagramSocket {
    const name = nameOf(own);
    if (this.#handlers.has(name)) throw new RpcError("already_exists", `Cannot listen on ${name}`);
    this.#handlers.set(name, handler);
    return {
      ...(peer ?? own),
      send: (bytes, to = peer ?? own) => {
        const datagram = { from: own, to: { address: to.address, port: to.port }, bytes: new Uint8Array(bytes) };
        this.sent.push(datagram);
        if (!this.filter(datagram)) return;
        for (const delayMs of this.network.deliveries(name, nameOf(to))) {
          this.#clock.after(delayMs, () => this.deliver(datagram));
        }
      },
      isBackedUp: () => this.isBackedUp,
      close: () => void this.#handlers.delete(name),
    };
  }
}
