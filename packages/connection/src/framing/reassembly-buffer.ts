import { allocate } from "@pipit/codec/internal";

/** Initial size of a frame's reassembly buffer, used until enough has arrived to trust the announced length. */
const initialBytes = 1024;

/** Once this fraction of a frame has arrived, its announced length is trusted and allocated in full. */
const trustedFraction = 0.0625;

const noBytes = /* @__PURE__ */ new Uint8Array(0);

/** Allocates a byte array without zeroing it. The result is not a `Buffer`, since users may get a view of it. */
function allocatePlain(size: number): Uint8Array {
  return new Uint8Array(allocate(size).buffer);
}

/** Collects a frame that spans several reads. Grows with the bytes received, so a false length allocates little. */
export class ReassemblyBuffer {
  bytes: Uint8Array = noBytes;
  /** Number of bytes of the partial frame received so far. The rest of {@link bytes} is uninitialized. */
  size = 0;
  readonly #allocate: (size: number) => Uint8Array;

  constructor(allocateBytes: (size: number) => Uint8Array = allocatePlain) {
    this.#allocate = allocateBytes;
  }

  /** Appends `from[start … end)`. `totalBytes` is the announced size of the whole frame; Infinity if it has none. */
  append(from: Uint8Array, start: number, end: number, totalBytes: number): void {
    const size = this.size + end - start;
    if (size > this.bytes.length) {
      const capacity = size >= totalBytes * trustedFraction ? totalBytes : Math.max(initialBytes, size * 2);
      const larger = this.#allocate(Math.min(capacity, totalBytes));
      larger.set(this.bytes.subarray(0, this.size));
      this.bytes = larger;
    }
    this.bytes.set(from.subarray(start, end), this.size);
    this.size = size;
  }

  /** Replaces the content with `bytes[0 … size)`, without a copy. Without arguments, empties the buffer. */
  reset(bytes: Uint8Array = noBytes, size = 0): void {
    this.bytes = bytes;
    this.size = size;
  }
}
