import type { Random } from "@pipit/core";
import { Queue } from "@pipit/core/internal";
import { between } from "./seeded-random.ts";

/** An event scheduler: either virtual time, or the real event loop without a notion of time. */
export interface Timeline {
  now(): number;
  /** Calls `fn` at `atMs`, in its own event loop turn. Calls for the same time keep their order. */
  at(atMs: number, fn: () => void): void;
}

/** A simulated TCP packet. */
export type Packet =
  | { readonly type: "data"; readonly bytes: Uint8Array }
  | { readonly type: "fin" }
  | { readonly type: "reset" }
  /** A window update: the receiving application has read `count` bytes. */
  | { readonly type: "read"; readonly count: number };

/** Options of one direction of a connection. */
export interface WireOptions {
  readonly latencyMs: number;
  /** Maximum random delay added to each packet. Packets stay in order, as in TCP. */
  readonly jitterMs: number;
  readonly bytesPerMs: number;
  readonly random: Random;
  /** Whether a partition currently blocks this direction. Blocked packets are retransmitted when it heals. */
  readonly isCut: () => boolean;
}

interface SentPacket {
  readonly packet: Packet;
  /** When the packet arrives, unless a partition blocks it. */
  readonly atMs: number;
}

/** One direction of a connection. Packets arrive in order, each in its own event loop turn. */
export class SimulatedWire {
  readonly #timeline: Timeline;
  readonly #options: WireOptions;
  readonly #receive: (packet: Packet) => void;
  #packets = new Queue<SentPacket>();
  #sendingUntilMs = 0;
  #lastArrivalMs = 0;
  #isSilent = false;

  constructor(timeline: Timeline, options: WireOptions, receive: (packet: Packet) => void) {
    this.#timeline = timeline;
    this.#options = options;
    this.#receive = receive;
  }

  send(packet: Packet): void {
    if (this.#isSilent) return;
    const { bytesPerMs, latencyMs, jitterMs, random } = this.#options;
    const sizeBytes = packet.type === "data" ? packet.bytes.byteLength : 0;
    this.#sendingUntilMs = Math.max(this.#sendingUntilMs, this.#timeline.now()) + sizeBytes / bytesPerMs;
    const jitter = jitterMs === 0 ? 0 : between(random, 0, 1_000) * (jitterMs / 1_000);
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, this.#sendingUntilMs + latencyMs + jitter);
    this.#packets.push({ packet, atMs: this.#lastArrivalMs });
    this.#scheduleArrival(this.#lastArrivalMs);
  }

  /** Drops all packets in flight, because the sender has aborted the connection and will not retransmit. */
  drop(): void {
    this.#packets = new Queue();
  }

  /** Sends a final packet, and drops all later packets. */
  finish(packet: Packet): void {
    this.send(packet);
    this.#isSilent = true;
  }

  /** Drops all packets in flight and all future packets. */
  silence(): void {
    this.#isSilent = true;
    this.drop();
  }

  /** Retransmits the packets that a partition blocked. */
  resend(): void {
    const againAtMs = this.#timeline.now() + this.#options.latencyMs;
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, againAtMs);
    for (let left = this.#packets.length; left > 0; left--) {
      const { packet, atMs } = this.#packets.shift() as SentPacket;
      this.#packets.push({ packet, atMs: Math.max(atMs, againAtMs) });
      if (atMs <= againAtMs) this.#scheduleArrival(againAtMs);
    }
  }

  #scheduleArrival(atMs: number): void {
    this.#timeline.at(atMs, () => this.#arrive());
  }

  /** Delivers the next packet if it is due. Does nothing if the scheduled packet was dropped or is blocked. */
  #arrive(): void {
    const first = this.#packets.peek();
    if (first === undefined || first.atMs > this.#timeline.now() || this.#options.isCut()) return;
    this.#packets.shift();
    this.#receive(first.packet);
  }
}
