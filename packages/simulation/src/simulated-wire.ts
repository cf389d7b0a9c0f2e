import type { Random } from "@pipit/core";
import { Fifo } from "./fifo.ts";
import { between } from "./seeded-random.ts";

/** Where events are scheduled: in virtual time, or in turns of the real event loop, without time. */
export interface Timeline {
  now(): number;
  /** Calls `fn` at a time, in a turn of its own. Calls for the same time keep their order. */
  at(atMs: number, fn: () => void): void;
}

/** What the two kernels send to each other. */
export type Packet =
  | { readonly type: "data"; readonly bytes: Uint8Array }
  | { readonly type: "fin" }
  | { readonly type: "reset" }
  /** The application at the other end has read this many bytes. */
  | { readonly type: "read"; readonly count: number };

/** Options of one direction of a connection. */
export interface WireOptions {
  readonly latencyMs: number;
  /** Each packet takes up to this much longer. The order is kept, as TCP does. */
  readonly jitterMs: number;
  readonly bytesPerMs: number;
  readonly random: Random;
  /** Called when a packet would arrive: a partition holds it back, as if it was sent again later. */
  readonly isCut: () => boolean;
}

/** One direction of a connection. Packets arrive in order, each in a turn of its own. */
export class SimulatedWire {
  readonly #timeline: Timeline;
  readonly #options: WireOptions;
  readonly #receive: (packet: Packet) => void;
  readonly #packets = new Fifo<{ readonly packet: Packet; atMs: number }>();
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

  /** Drops all packets on the way: the sender's kernel has given the connection up, and would not send lost ones again. */
  drop(): void {
    this.#packets.clear();
  }

  /** Sends a last packet. Later ones are dropped. */
  finish(packet: Packet): void {
    this.send(packet);
    this.#isSilent = true;
  }

  /** Drops all packets, those on the way too. */
  silence(): void {
    this.#isSilent = true;
    this.drop();
  }

  /** Sends again the packets that a partition held back. */
  resend(): void {
    const againAtMs = this.#timeline.now() + this.#options.latencyMs;
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, againAtMs);
    for (const entry of this.#packets) {
      if (entry.atMs > againAtMs) continue;
      entry.atMs = againAtMs;
      this.#scheduleArrival(againAtMs);
    }
  }

  #scheduleArrival(atMs: number): void {
    this.#timeline.at(atMs, () => this.#arrive());
  }

  /** Delivers one packet. Finds none that is due if its packet was dropped or held back. */
  #arrive(): void {
    const first = this.#packets.first;
    if (first === undefined || first.atMs > this.#timeline.now() || this.#options.isCut()) return;
    this.#packets.shift();
    this.#receive(first.packet);
  }
}
