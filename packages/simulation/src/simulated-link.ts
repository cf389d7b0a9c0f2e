import type { Random, StreamPeer } from "@pipit/core";
import { between } from "./seeded-random.ts";
import { SimulatedStream } from "./simulated-stream.ts";
import { type Packet, SimulatedWire, type Timeline } from "./simulated-wire.ts";

/** The direction from the client to the server, or back. */
export type Direction = "toServer" | "toClient";

/** Size of the pieces in which bytes are sent: at most this, or random for each piece, from 1 to 65,536. */
export type PieceBytes = number | "random";

/** The process at one end, which may be frozen or ended. */
export interface LinkHost {
  /** Calls `fn`, or keeps the call until the process runs again. */
  readonly run: (fn: () => void) => void;
  readonly isFrozen: () => boolean;
}

/** Options of a connection. */
export interface LinkOptions {
  readonly id: number;
  readonly timeline: Timeline;
  readonly random: Random;
  readonly client: LinkHost;
  readonly server: LinkHost;
  /** The peer that the server sees, and the one that the client sees. */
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

/** A simulated connection, for tests: counts what both ends sent, and causes faults. */
export class SimulatedLink {
  /** Number of the connection, from 1 in the order of connecting. */
  readonly id: number;
  /** Address of the client, as the server sees it. */
  readonly clientAddress: string;
  /** Address that the client connected to. */
  readonly serverAddress: string;
  /** @internal */
  readonly clientStream: SimulatedStream;
  /** @internal */
  readonly serverStream: SimulatedStream;
  readonly #wires: Readonly<Record<Direction, SimulatedWire>>;
  readonly #sentBytes: Record<Direction, number> = { toServer: 0, toClient: 0 };
  readonly #cutAtBytes: Record<Direction, number> = {
    toServer: Number.POSITIVE_INFINITY,
    toClient: Number.POSITIVE_INFINITY,
  };

  /** @internal Created with each connection. */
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

  /** Resets the connection at both ends. Bytes on the way or unread are lost. */
  reset(): void {
    this.silence();
    this.clientStream.reset();
    this.serverStream.reset();
  }

  /**
   * Resets the connection when exactly `count` bytes have been sent in one direction since it began: those arrive, and no more. If there
   * were as many already, resets it at once.
   */
  cutAfterBytes(direction: Direction, count: number): void {
    this.#cutAtBytes[direction] = count;
    if (this.#sentBytes[direction] >= count) this.#cut();
  }

  /**
   * Drops everything that is sent from now on, ends and resets included, as if the peer had lost its power. Without a direction, in both.
   */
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

  /** @internal Sends again what a partition held back. */
  resend(): void {
    this.#wires.toServer.resend();
    this.#wires.toClient.resend();
  }

  /** @internal Reads what waits at one end, whose process runs again. */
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

/** A random size whose order of magnitude is uniform, so that single bytes and whole messages both come often. */
function randomPieceBytes(random: Random): number {
  return between(random, 1, 2 ** between(random, 0, 16));
}
