import { makeUntransferable } from "#untransferable";
import { startNewBuffer, Writer } from "./writer.ts";

/**
 * The smallest slab size. Messages encoded with `copy: false` share a buffer, or slab, because allocating a buffer
 * costs as much as writing several kilobytes and adds garbage collection work. Slabs are 64 KiB, 512 KiB or 4 MiB, so
 * that at least three messages fit in each. Larger messages get their own buffer.
 */
const smallestSlabBytes = 65_536;

/**
 * Reusable writers, one per size of shared output buffer. Reuse saves garbage collection work (V8 records each
 * old-to-new reference). A writer is taken out while in use, so a nested `encode` creates its own.
 */
const slabWriters: (Writer | undefined)[] = [];

/** Whether messages may share an output buffer, which must be untransferable. If not, each message is copied. */
let canShare = true;

/** The codec method that {@link Slabs} calls to encode a message into a shared output buffer. */
interface MessageWriter {
  encodeTo(writer: Writer, value: unknown): void;
}

/** Encodes one codec's messages into large output buffers (slabs) that all codecs share, to save allocations. */
export class Slabs {
  /** The expected size of the next message, estimated from earlier messages. Only selects the output buffer size. */
  #sizeHint = 128;

  /** Encodes a message. The result owns its buffer, unless `copy` is `false`. */
  encode(codec: MessageWriter, value: unknown, copy: boolean | undefined): Uint8Array {
    const hint = this.#sizeHint;
    // The limits are thirds of the slab sizes.
    const tier = hint < 21_846 ? 0 : hint < 174_763 ? 1 : hint < 1_398_102 ? 2 : 3;
    const slabBytes = tier < 3 ? smallestSlabBytes << (3 * tier) : 0;
    const writer = slabWriters[tier] ?? new Writer(0);
    slabWriters[tier] = undefined;
    if (writer.bytes.length - writer.pos < hint) {
      startNewBuffer(writer, slabBytes || hint);
      if (slabBytes > 0) canShare = makeUntransferable(writer.buffer);
    }
    const start = writer.pos;
    try {
      codec.encodeTo(writer, value);
    } finally {
      if (writer.bytes.length === slabBytes) slabWriters[tier] = writer;
    }
    const size = writer.pos - start;
    const wanted = size + (size >> 3) + 64;
    // The estimate decays slowly because sizes vary, but quickly after a huge message: otherwise the small messages
    // that follow would take megabytes each.
    this.#sizeHint = Math.max(hint - (hint >> (wanted * 64 < hint ? 1 : 6)), wanted);
    const message = new Uint8Array(writer.buffer, start, size);
    // Also copy a small message out of a large slab, which it would otherwise keep alive.
    const isLarge = writer.bytes.length > smallestSlabBytes + size * 64;
    if (copy === false && !isLarge && (slabBytes === 0 || canShare)) return message;
    // No view refers to this part of the slab, so the next message reuses it.
    writer.pos = start;
    return new Uint8Array(message);
  }
}
