/** Default size of a frame's length prefix. */
export const frameHeaderBytes = 4;

/** Splits a byte stream into frames. Allocates only for received bytes, never for an announced length. */
export class FrameReader {
  readonly #readLength: (header: Buffer) => number;
  readonly #headerBytes: number;
  #chunks: Buffer[] = [];
  #incompleteBytes = 0;

  /** @param readLength returns the payload's length from the prefix, or throws if that length is invalid */
  constructor(readLength: (header: Buffer) => number, headerBytes: number = frameHeaderBytes) {
    this.#headerBytes = headerBytes;
    this.#readLength = readLength;
  }

  /** Number of buffered bytes of a partly received frame. */
  get incompleteBytes(): number {
    return this.#incompleteBytes;
  }

  /**
   * Appends a chunk and returns the completed payloads. They may be views into `chunk`, so do not modify it.
   *
   * @throws the error of `readLength`, as soon as a length prefix is complete.
   */
  push(chunk: Buffer): Buffer[] {
    this.#chunks.push(chunk);
    this.#incompleteBytes += chunk.length;
    const frames: Buffer[] = [];
    while (this.#incompleteBytes >= this.#headerBytes) {
      const frameBytes = this.#headerBytes + this.#readLength(this.#joined(this.#headerBytes));
      if (this.#incompleteBytes < frameBytes) break;
      const joined = this.#joined(frameBytes);
      frames.push(joined.subarray(this.#headerBytes, frameBytes));
      this.#chunks[0] = joined.subarray(frameBytes);
      this.#incompleteBytes -= frameBytes;
    }
    return frames;
  }

  /** Returns the buffered input as an array of at least `bytes`, joining chunks if needed (at most twice per frame). */
  #joined(bytes: number): Buffer {
    if ((this.#chunks[0] as Buffer).length < bytes) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0] as Buffer;
  }
}
