import { Writer } from "@pipit/codec";

/** Size of a slab, the buffer that the frames of one turn are written into. Enough for hundreds of small calls. */
export const slabBytes: number = 64 * 1024;

/** Size of a slab on connections that carry only bulk: the largest write (1 MiB), plus one more chunk. */
const largeSlabBytes = 1024 * 1024 + (64 * 1024 + 256) + 1024;

/** Large slabs kept: one is filled while the socket sends the other. */
const keptLargeSlabs = 2;

/** Slabs kept for all connections of the process. A connection has one only while it writes. */
const keptSlabs = 4;

/** A slab that has grown past this is not kept. */
const maxKeptBytes = 4 * slabBytes;

/** Bytes of buffers pooled for long messages. Page faults in fresh memory cost more than the copy into it. */
const keptLongBytes = 4 * 1024 * 1024;

/** A pool of write buffers. */
export class SlabPool {
  readonly #slabs: Writer[] = [];
  readonly #large: Writer[] = [];
  readonly #long: Writer[] = [];
  #longBytes = 0;

  take(): Writer {
    return this.#slabs.pop() ?? new Writer(slabBytes);
  }

  /** A slab for a connection that carries only bulk data. */
  takeLarge(): Writer {
    return this.#large.pop() ?? new Writer(largeSlabBytes);
  }

  /** Returns a slab, or a buffer from {@link takeLong}, to the pool. */
  give(slab: Writer): void {
    const isLarge = slab.bytes.length === largeSlabBytes;
    if (slab.bytes.length > maxKeptBytes && !isLarge) return this.giveLong(slab);
    slab.pos = 0;
    if (isLarge) {
      if (this.#large.length < keptLargeSlabs) this.#large.push(slab);
      return;
    }
    if (this.#slabs.length < keptSlabs) this.#slabs.push(slab);
  }

  /** A buffer for one message of about `size` bytes. */
  takeLong(size: number): Writer {
    const index = this.#long.findIndex(({ bytes }) => bytes.length >= size);
    const [kept] = index < 0 ? [] : this.#long.splice(index, 1);
    if (kept === undefined) return new Writer(size);
    this.#longBytes -= kept.bytes.length;
    return kept;
  }

  /** Returns a buffer from {@link takeLong} to the pool. */
  giveLong(writer: Writer): void {
    if (this.#longBytes + writer.bytes.length > keptLongBytes) return;
    writer.pos = 0;
    this.#longBytes += writer.bytes.length;
    this.#long.push(writer);
  }
}
