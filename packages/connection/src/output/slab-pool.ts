import { Writer } from "@pipit/codec";

/** Size of a slab: a pooled write buffer for one event loop turn's frames. Enough for hundreds of small calls. */
export const slabBytes: number = 64 * 1024;

/** Size of a write buffer for bulk transfers (streams, large messages): the largest write (1 MiB) plus one chunk. */
const largeSlabBytes = 1024 * 1024 + (64 * 1024 + 256) + 1024;

/** Number of large write buffers that the pool keeps: one is filled while the socket sends the other. */
const keptLargeSlabs = 2;

/** Number of standard write buffers pooled for the whole process. A connection holds one only while it writes. */
const keptSlabs = 4;

/** Size above which a write buffer that has grown is no longer reused as a standard 64 KiB buffer. */
const maxKeptBytes = 4 * slabBytes;

/** Total size of pooled buffers for large messages. Pooling avoids page faults, which cost more than the copy. */
const keptLongBytes = 8 * 1024 * 1024;

/** A pool of write buffers. */
export class SlabPool {
  readonly #slabs: Writer[] = [];
  readonly #large: Writer[] = [];
  readonly #long: Writer[] = [];
  #longBytes = 0;

  take(): Writer {
    return this.#slabs.pop() ?? new Writer(slabBytes);
  }

  /** Takes a large write buffer from the pool, for a connection that carries only streams or large messages. */
  takeLarge(): Writer {
    return this.#large.pop() ?? new Writer(largeSlabBytes);
  }

  /** Returns a write buffer of any size to the pool for reuse. The buffer is dropped if the pool is full. */
  give(slab: Writer): void {
    const isLarge = slab.bytes.length === largeSlabBytes;
    if (slab.bytes.length > maxKeptBytes && !isLarge) return this.giveLong(slab);
    slab.pos = 0;
    if (isLarge) {
      if (this.#large.length < keptLargeSlabs) this.#large.push(slab);
      return;
    }
    if (this.#slabs.length < keptSlabs) this.#slabs.push(slab);
    else if (slab.bytes.length > slabBytes) this.giveLong(slab);
  }

  /** Takes a buffer from the pool, or allocates one, for encoding one large message of about `size` bytes. */
  takeLong(size: number): Writer {
    return this.findLong(size) ?? new Writer(size);
  }

  /** Takes a buffer of at least `size` bytes from the pool, if it has one. */
  findLong(size: number): Writer | undefined {
    const kept = takeAtLeast(this.#long, size);
    this.#longBytes -= kept?.bytes.length ?? 0;
    // A buffer of up to `maxKeptBytes` returns to the pool as a slab.
    return kept ?? takeAtLeast(this.#slabs, size);
  }

  /** Returns a buffer from {@link takeLong} to the pool. */
  giveLong(writer: Writer): void {
    if (this.#longBytes + writer.bytes.length > keptLongBytes) return;
    writer.pos = 0;
    this.#longBytes += writer.bytes.length;
    this.#long.push(writer);
  }
}

function takeAtLeast(writers: Writer[], size: number): Writer | undefined {
  const index = writers.findIndex(({ bytes }) => bytes.length >= size);
  return index < 0 ? undefined : writers.splice(index, 1)[0];
}
