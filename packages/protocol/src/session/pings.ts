import { copyBytes } from "@pipit/codec/internal";
import { ProtocolFault } from "@pipit/connection/unstable";
import type { Output } from "./output/output.ts";
import { pingFrame } from "./flow/pace-mark.ts";
import { FrameType, pingBytes } from "./frames/wire.ts";

/** Sends pings and answers those of the peer. */
export class Pings {
  readonly #output: Output;
  /** The last ping that came while the peer was not reading. It is answered when the peer reads again. */
  #owed: Uint8Array | undefined;

  constructor(output: Output) {
    this.#output = output;
  }

  /** Sends a ping. Its payload begins with `kind`, and comes back in the pong. */
  send(kind: number): void {
    this.#output.append(pingFrame(kind, this.#output.lastMark));
  }

  /** Answers the ping at `bytes[from … end)`. @throws ProtocolFault */
  answer(bytes: Uint8Array, from: number, end: number): void {
    if (end - from !== pingBytes) throw new ProtocolFault(`Ping of ${end - from} bytes, expected ${pingBytes}`);
    const output = this.#output;
    // Answers must not pile up for a peer that sends pings and does not read: only the last ping is answered later.
    if (output.behind) {
      this.#owed = copyBytes(bytes, from, end - from);
      return;
    }
    const start = output.begin(FrameType.pong, 0);
    const { writer } = output;
    writer.bytes.set(bytes.subarray(from, end), writer.pos);
    writer.pos += pingBytes;
    output.endLate(start);
  }

  /** The peer reads again. */
  onRoom(): void {
    const owed = this.#owed;
    if (owed === undefined) return;
    this.#owed = undefined;
    this.answer(owed, 0, pingBytes);
  }
}
