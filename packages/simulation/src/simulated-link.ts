import type { Random, StreamPeer } from "@pipit/core";
import { between } from "./seeded-random.ts";
import { SimulatedStream } from "./simulated-stream.ts";
import { type Packet, SimulatedWire, type Timeline } from "./simulated-wire.ts";

/** The direction from the client to the server, or back. */
export type Direction = "toServer" | "toClient";

/** Maximum size of a data packet in bytes, or `"random"` for a random size from 1 to 65,536 per packet. */
export type PieceBytes = number | "random";

/** The process at one end of a connection, which may be frozen or terminated. */
export interface LinkHost {
  /** Calls `fn` now or, if the simulated process is suspended, when it resumes. */
  readonly run: (fn: () => void) => void;
  readonly isFrozen: () => boolean;
}

/** Options of a simulated TCP connection: its two ends, latency, bandwidth and packet sizes. */
export interface LinkOptions {
  readonly id: number;
  readonly timeline: Timeline;
  readonly random: Random;
  readonly client: LinkHost;
  readonly server: LinkHost;
  /** The client's address and security as the server sees them. `serverPeer` is the reverse. */
  readonly clientPeer: StreamPeer;
  readonly serverPeer: StreamPeer;
  readonly latencyMs: number;
  readonly jitterMs: number;
  readonly bytesPerMs: number;
  readonly windowBytes: number;
  readonly pieceBytes: PieceBytes;
  readonly copiesWrites: boolean;
  readonly isCut: () => boolean;
  /** Called for each packet that arrives. */
  readonly onPacket?: ((link: SimulatedLink, direction: Direction, packet: Packet) => void) | undefined;
}

/** A simulated connection, for tests. Counts the bytes sent in each direction, and injects faults. */
export class SimulatedLink {
  /** Sequence number of the connection, starting at 1. */
  readonly id: number;
  /** Address of the client, as the server sees it. */
  readonly clientAddress: string;
  /** Address that the client connected to. */
  readonly serverAddress: string;
  /** @internal The client's end of the simulated connection. */
  readonly clientStream: SimulatedStream;
  /** @internal The server's end of the simulated connection. */
  readonly serverStream: SimulatedStream;
  readonly #wires: Readonly<Record<Direction, SimulatedWire>>;
  readonly #sentBytes: Record<Direction, number> = { toServer: 0, toClient: 0 };
  readonly #cutAtBytes: Record<Direction, number> = {
    toServer: Number.POSITIVE_INFINITY,
    toClient: Number.POSITIVE_INFINITY,
  };

  /** @internal Creates both ends of a simulated connection. The network calls it for each new connection. */
  constructor(options: LinkOptions) {
    const { timeline, onPacket } = options;
    this.id = options.id;
    this.clientAddress = options.clientPeer.address;
    this.serverAddress = options.serverPeer.address;
    this.clientStream = this.#createStream(options, options.client, options.serverPeer, "toServer");
    this.serverStream = this.#createStream(options, options.server, options.clientPeer, "toClient");
    this.#wires = {
      toServer: new SimulatedWire(timeline, options, (packet) => {
        onPacket?.(this, "toServer", packet);
        this.serverStream.receive(packet);
      }),
      toClient: new SimulatedWire(timeline, options, (packet) => {
        onPacket?.(this, "toClient", packet);
        this.clientStream.receive(packet);
      }),
    };
  }

  /** Whether both ends are closed. */
  get isClosed(): boolean {
    return this.clientStream.isClosed && this.serverStream.isClosed;
  }

  /** Bytes sent so far in one direction, as {@link cutAfterBytes} counts them. */
  sentBytes(direction: Direction): number {
    return this.#sentBytes[direction];
  }

  /** Resets the connection at both ends. Bytes that are in flight or unread are lost. */
  reset(): void {
    this.silence();
    this.clientStream.reset();
    this.serverStream.reset();
  }

  /**
   * Resets the connection after exactly `count` bytes in total have been sent in `direction`; those bytes still arrive.
   * Resets immediately if that many have already been sent.
   */
  cutAfterBytes(direction: Direction, count: number): void {
    this.#cutAtBytes[direction] = count;
    if (this.#sentBytes[direction] >= count) this.#cut();
  }

  /** Blackholes the connection: drops all packets, including FIN and reset, in `direction` or in both. */
  silence(direction?: Direction): void {
    if (direction !== "toClient") this.#wires.toServer.silence();
    if (direction !== "toServer") this.#wires.toClient.silence();
  }

  /** Stops the application at one end from reading, even if it calls `resume`, until {@link resumeReading}. */
  stopReading(end: "client" | "server"): void {
    this.#stream(end).stopReading(true);
  }

  resumeReading(end: "client" | "server"): void {
    this.#stream(end).stopReading(false);
  }

  /** @internal Retransmits the packets that a partition blocked. */
  resend(): void {
    this.#wires.toServer.resend();
    this.#wires.toClient.resend();
  }

  /** @internal Delivers buffered input to an end whose process has resumed. */
  wake(end: "client" | "server"): void {
    this.#stream(end).wake();
  }

  #stream(end: "client" | "server"): SimulatedStream {
    return end === "client" ? this.clientStream : this.serverStream;
  }

  #createStream(options: LinkOptions, host: LinkHost, peer: StreamPeer, direction: Direction): SimulatedStream {
    const { timeline, random, pieceBytes, windowBytes, copiesWrites } = options;
    return new SimulatedStream(peer, {
      send: (packet) => this.#send(direction, packet),
      dropSent: () => this.#wires[direction].drop(),
      turn: (fn) => timeline.at(timeline.now(), () => host.run(fn)),
      run: host.run,
      isFrozen: host.isFrozen,
      pieceBytes: pieceBytes === "random" ? () => randomPieceBytes(random) : () => pieceBytes,
      joinsReads: pieceBytes === "random" || pieceBytes >= 65_536,
      windowBytes,
      copiesWrites,
    });
  }

  #send(direction: Direction, packet: Packet): void {
    if (packet.type !== "data") return this.#wires[direction].send(packet);
    const leftBytes = this.#cutAtBytes[direction] - this.#sentBytes[direction];
    const bytes = packet.bytes.byteLength < leftBytes ? packet.bytes : packet.bytes.subarray(0, leftBytes);
    this.#sentBytes[direction] += bytes.byteLength;
    if (bytes.byteLength > 0) this.#wires[direction].send({ type: "data", bytes });
    if (bytes.byteLength === leftBytes) this.#cut();
  }

  #cut(): void {
    this.#wires.toServer.finish({ type: "reset" });
    this.#wires.toClient.finish({ type: "reset" });
  }
}

/** Returns a log-uniform random size, so that both single bytes and whole messages are common. */
function randomPieceBytes(random: Random): number {
  return between(random, 1, 2 ** between(random, 0, 16));
}
