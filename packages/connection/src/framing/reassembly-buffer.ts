import { allocate } from "@pipit/codec/internal";

/** Initial size of a frame's reassembly buffer, used until enough has arrived to trust the announced length. */
const initialBytes = 1024;

/** Once this fraction of a frame has arrived, its announced length is trusted and allocated in full. */
const trustedFraction = 0.0625;

const noBytes = /* @__PURE__ */ new Uint8Array(0);

/** Supplies the memory of a {@link ReassemblyBuffer}. */
export interface Allocator {
  /** Returns an uninitialized array of `size` bytes. */
  take(size: number): Uint8Array;
  /** Takes back an array that its user no longer reads. Ignores an array that it did not supply. */
  release?(bytes: Uint8Array): void;
}

/** Allocates new memory. The result is not a `Buffer`, since users may get a view of it. */
const newMemory: Allocator = { take: (size) => new Uint8Array(allocate(size).buffer) };

/** Collects a frame that spans several reads. Grows with the bytes received, so a false length allocates little. */
export class ReassemblyBuffer {
  bytes: Uint8Array = noBytes;
  /** Number of bytes of the partial frame received so far. The rest of {@link bytes} is uninitialized. */
  size = 0;
  readonly #allocator: Allocator;

  constructor(allocator: Allocator = newMemory) {
    this.#allocator = allocator;
  }

  /** Appends `from[start … end)`. `totalBytes` is the announced size of the whole frame; Infinity if it has none. */
  append(from: Uint8Array, start: number, end: number, totalBytes: number): void {
    const size = this.size + end - start;
    if (size > this.bytes.length) {
      const capacity = size >= totalBytes * trustedFraction ? totalBytes : Math.max(initialBytes, size * 2);
      const larger = this.#allocator.take(Math.min(capacity, totalBytes));
      larger.set(this.bytes.subarray(0, this.size));
      this.#allocator.release?.(this.bytes);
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
