/** Size of the length prefix, a little-endian u32. */
const frameHeaderBytes = 4;

/** A frame exceeds the size limit, so the peer is hostile or uses another protocol. Fatal for the connection. */
export class FrameTooLargeError extends RangeError {
  override readonly name: string = "FrameTooLargeError";
}

/** Returns a new buffer with the length prefix followed by `payload`. */
export function encodeFrame(payload: Uint8Array): Uint8Array {
  const frame = new Uint8Array(frameHeaderBytes + payload.length);
  new DataView(frame.buffer).setUint32(0, payload.length, true);
  frame.set(payload, frameHeaderBytes);
  return frame;
}

/** Splits a byte stream into frames. Allocates only for received bytes, never for an announced length. */
export class FrameReader {
  readonly #maxFrameBytes: number;
  #chunks: Uint8Array[] = [];
  #incompleteBytes = 0;

  constructor(maxFrameBytes: number) {
    this.#maxFrameBytes = maxFrameBytes;
  }

  /** Number of buffered bytes of a partly received frame. */
  get incompleteBytes(): number {
    return this.#incompleteBytes;
  }

  /**
   * Appends a chunk and returns the completed payloads. They may be views into `chunk`, so do not modify it.
   *
   * @throws FrameTooLargeError as soon as a length prefix exceeds the limit.
   */
  push(chunk: Uint8Array): Uint8Array[] {
    this.#chunks.push(chunk);
    this.#incompleteBytes += chunk.length;
    const frames: Uint8Array[] = [];
    while (this.#incompleteBytes >= frameHeaderBytes) {
      const head = this.#joined(frameHeaderBytes);
      const length = new DataView(head.buffer, head.byteOffset).getUint32(0, true);
      if (length > this.#maxFrameBytes) {
        throw new FrameTooLargeError(
          `Cannot read a gossip frame of ${length} bytes: the limit is ${this.#maxFrameBytes}`,
        );
      }
      const frameBytes = frameHeaderBytes + length;
      if (this.#incompleteBytes < frameBytes) break;
      const joined = this.#joined(frameBytes);
      frames.push(joined.subarray(frameHeaderBytes, frameBytes));
      this.#chunks[0] = joined.subarray(frameBytes);
      this.#incompleteBytes -= frameBytes;
    }
    return frames;
  }

  /** Returns the buffered input as an array of at least `bytes`, joining chunks if needed (at most twice per frame). */
  #joined(bytes: number): Uint8Array {
    const [first] = this.#chunks as [Uint8Array];
    if (first.length >= bytes) return first;
    const joined = new Uint8Array(this.#incompleteBytes);
    let at = 0;
    for (const chunk of this.#chunks) {
      joined.set(chunk, at);
      at += chunk.length;
    }
    this.#chunks = [joined];
    return joined;
  }
}
