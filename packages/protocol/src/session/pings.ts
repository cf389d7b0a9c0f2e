import { copyBytes } from "@pipit/codec/internal";
import { ProtocolFault } from "@pipit/connection/internal";
import type { Output } from "./output/output.ts";
import { pingFrame } from "./flow/pace-mark.ts";
import { FrameType, pingBytes } from "./frames/constants.ts";

/** Sends pings, and answers the peer's pings. */
export class Pings {
  readonly #output: Output;
  /** The last ping received while the peer was not reading. It is answered when the peer reads again. */
  #deferred: Uint8Array | undefined;

  constructor(output: Output) {
    this.#output = output;
  }

  /** Sends a ping whose payload starts with `kind`. The pong echoes the payload. */
  send(kind: number, trafficMark = 0): void {
    this.#output.append(pingFrame(kind, this.#output.lastMark, trafficMark));
  }

  /** Answers the ping at `bytes[from … end)`. @throws ProtocolFault */
  answer(bytes: Uint8Array, from: number, end: number): void {
    if (end - from !== pingBytes) throw new ProtocolFault(`Ping payload of ${end - from} bytes, expected ${pingBytes}`);
    const output = this.#output;
    // Pongs must not pile up for a peer that pings but does not read: only the last ping is answered, later.
    if (output.waitIfBehind()) {
      this.#deferred = copyBytes(bytes, from, end - from);
      return;
    }
    const start = output.begin(FrameType.pong, 0);
    const { writer } = output;
    writer.bytes.set(bytes.subarray(from, end), writer.pos);
    writer.pos += pingBytes;
    output.endLate(start);
  }

  /** Answers the ping that was deferred by backpressure, now that the peer reads again. */
  onRoom(): void {
    const owed = this.#deferred;
    if (owed === undefined) return;
    this.#deferred = undefined;
    this.answer(owed, 0, pingBytes);
  }
}
