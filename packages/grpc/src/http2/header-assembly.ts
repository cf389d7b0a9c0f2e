import { ErrorCode, Http2Fault } from "./frames.ts";

/** A header block may have one frame per this many bytes of its size limit, which stops CONTINUATION floods. */
const bytesPerFrame = 8 * 1024;

/** Reassembles a header block from a HEADERS frame and its CONTINUATION frames. */
export class HeaderAssembly {
  readonly streamId: number;
  /** The flags of the HEADERS frame that began the header block, such as END_STREAM. */
  readonly flags: number;
  readonly #parts: Uint8Array[] = [];
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(streamId: number, flags: number, maxBytes: number) {
    this.#maxBytes = maxBytes;
    this.streamId = streamId;
    this.flags = flags;
  }

  /** Appends a copy of one frame's fragment to the header block. @throws Http2Fault if the block becomes too long */
  add(bytes: Uint8Array, start: number, end: number): void {
    this.#bytes += end - start;
    this.#parts.push(new Uint8Array(bytes.subarray(start, end)));
    const maxBlockFrames = Math.max(8, Math.ceil(this.#maxBytes / bytesPerFrame));
    if (this.#bytes <= this.#maxBytes && this.#parts.length <= maxBlockFrames) return;
    const size = `${this.#bytes} bytes in ${this.#parts.length} frames`;
    throw new Http2Fault(
      ErrorCode.enhanceYourCalm,
      `Header block of ${size}: at most ${this.#maxBytes} bytes in ${maxBlockFrames} frames are accepted`,
    );
  }

  take(): Uint8Array {
    return Buffer.concat(this.#parts);
  }
}
