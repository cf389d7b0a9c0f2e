import dgram from "node:dgram";
import net from "node:net";
import { type DatagramNetwork, datagramNetwork } from "@pipit/simulation";
import { gossipRegistry, type Registry } from "pipit";
import type { Event } from "../scenario.ts";
import type { Environment } from "./environment.ts";
import { TcpServer, TcpSocket, UdpSocket } from "./gossip-sockets.ts";
import type { Resources } from "./resources.ts";

const gossipPort = 7946;

/** Runs `gossipRegistry` in virtual time. That takes no transport, so Node's sockets are replaced until disposal. */
export class GossipNetwork implements Disposable {
  readonly #environment: Environment;
  readonly #hostNames: readonly string[];
  readonly #datagrams: DatagramNetwork;
  /** The latest process at each IP address, and its UDP socket. */
  readonly #members = new Map<string, Resources>();
  readonly #udpSockets = new Map<string, UdpSocket>();
  readonly #realNet = { connect: net.connect, createServer: net.createServer };
  readonly #realDgram = { createSocket: dgram.createSocket };
  /** `net.connect` does not learn who calls it. But a member reads its clock at the start of each step. */
  #running: Resources | undefined;

  constructor(environment: Environment, hostNames: readonly string[]) {
    this.#environment = environment;
    this.#hostNames = hostNames;
    this.#datagrams = datagramNetwork(environment.newRandom());
    Object.assign(net, {
      connect: ({ host }: { host: string }) =>
        new TcpSocket().connect(this.#running as Resources, `${this.#memberAt(host).host.hostName}:${gossipPort}`),
      createServer: (_: object, accept: () => void) =>
        new TcpServer((ip) => this.#memberAt(ip)).on("connection", accept),
    });
    Object.assign(dgram, { createSocket: () => this.#createUdpSocket() });
  }

  [Symbol.dispose](): void {
    Object.assign(net, this.#realNet);
    Object.assign(dgram, this.#realDgram);
  }

  open(resources: Resources): Registry {
    const { options, clock, history } = this.#environment;
    const { hostName } = resources.host;
    const now = (): number => {
      this.#running = resources;
      return clock.now();
    };
    this.#members.set(this.#ipOf(hostName), resources);
    return gossipRegistry({
      id: options.fixedIds ? hostName : `${hostName}@${clock.now()}`,
      host: this.#ipOf(hostName),
      port: gossipPort,
      seeds: this.#hostNames.map((name) => `${this.#ipOf(name)}:${gossipPort}`),
      emptyProtection: options.emptyProtection ? undefined : { share: 1 },
      clock: { ...resources.clock, now },
      random: this.#environment.newRandom(),
      onEvent(event) {
        if (event.type === "member") history.log(`${hostName} sees ${event.member.id} as ${event.member.state}`);
      },
    });
  }

  /** Gossip shares the network with the calls, so those are cut off too. */
  cutOff(hostName: string, event: Event): void {
    this.partition(
      hostName,
      this.#hostNames.filter((name) => name !== hostName),
      event,
    );
  }

  partition(hostName: string, others: readonly string[], event: Event): void {
    const { network, faults } = this.#environment;
    network.partition([hostName], others);
    for (const other of others) {
      this.#datagrams.cut(this.#ipOf(hostName), this.#ipOf(other));
      this.#datagrams.cut(this.#ipOf(other), this.#ipOf(hostName));
    }
    faults.atEnd(event, () => {
      network.heal();
      this.#datagrams.heal();
    });
  }

  #createUdpSocket(): UdpSocket {
    const socket = new UdpSocket();
    return socket.on("bind", (from: string) => {
      const { host } = this.#memberAt(from);
      this.#udpSockets.set(from, socket);
      socket.on("send", (bytes: Uint8Array, to: string) => {
        if (!host.isGone) this.#deliver(bytes, from, to);
      });
    });
  }

  #deliver(bytes: Uint8Array, from: string, to: string): void {
    const { host } = this.#memberAt(to);
    const receive = (): void =>
      void this.#udpSockets.get(to)?.emit("message", bytes, { address: from, port: gossipPort });
    for (const delayMs of this.#datagrams.deliveries(from, to)) host.clock.after(delayMs, receive);
  }

  /** Gossip accepts only IP addresses. */
  #ipOf(hostName: string): string {
    return `127.0.0.${this.#hostNames.indexOf(hostName) + 1}`;
  }

  #memberAt(ip: string): Resources {
    return this.#members.get(ip) as Resources;
  }
}
