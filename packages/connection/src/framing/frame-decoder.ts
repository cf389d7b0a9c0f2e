import { type Allocator, ReassemblyBuffer } from "./reassembly-buffer.ts";

/** A protocol's length-prefixed frame format. `Sink` is the receiver of its frames. */
export interface FrameLayout<Sink> {
  /** Size of the frame header, which contains the length. */
  readonly headerBytes: number;
  /** Returns how many bytes `readFrames` needs of the frame at `start`, including its already received header. */
  frameBytes(bytes: Uint8Array, start: number, sink: Sink): number;
  /**
   * Validates the frame headers in `bytes[start … end)` and passes the complete frames to the sink. Each protocol has
   * its own loop, so that it stays monomorphic.
   *
   * @returns the position of the first incomplete frame; `end` if there is none or the sink has closed; or a position
   * past `end`, to discard the rest of an oversized frame
   */
  readFrames(bytes: Uint8Array, start: number, end: number, sink: Sink): number;
}

/** Reassembles a frame that spans several reads. For parsers with more state than {@link FrameDecoder} allows. */
export class FrameAssembler<Sink> {
  /** Bytes to buffer before parsing continues: the size of the frame header at first, then of the whole frame. */
  expectedBytes = 0;
  readonly #layout: FrameLayout<Sink>;
  readonly #buffer: ReassemblyBuffer;
  readonly #allocator: Allocator | undefined;
  /** Bytes of an oversized frame that are still to be discarded. */
  #skipBytes = 0;

  /**
   * Creates an assembler.
   *
   * @param allocator supplies the memory of a reassembled frame, and gets it back once the sink has read the frame.
   * Default: new memory, which the sink may keep
   */
  constructor(layout: FrameLayout<Sink>, allocator?: Allocator) {
    this.#layout = layout;
    this.#buffer = new ReassemblyBuffer(allocator);
    this.#allocator = allocator;
  }

  /** Whether a frame is partly received. */
  get isPartial(): boolean {
    return this.#buffer.size > 0 || this.#skipBytes > 0;
  }

  /** Bytes buffered of the partly received frame. */
  get heldBytes(): number {
    return this.#buffer.size;
  }

  /** Memory allocated for the partly received frame, in bytes. */
  get allocatedBytes(): number {
    return this.#buffer.bytes.buffer.byteLength;
  }

  /** Buffers the incomplete frame at the end of a socket read. `pos` is from {@link FrameLayout.readFrames}. */
  hold(bytes: Uint8Array, pos: number, end: number, sink: Sink): void {
    if (pos >= end) {
      this.#skipBytes = pos - end;
      return;
    }
    const { headerBytes } = this.#layout;
    this.expectedBytes = end - pos < headerBytes ? headerBytes : this.#layout.frameBytes(bytes, pos, sink);
    this.#buffer.append(bytes, pos, end, this.expectedBytes);
  }

  /** Adds bytes to the partly received frame, and delivers the frame once complete. Returns the next read position. */
  resume(bytes: Uint8Array, start: number, end: number, sink: Sink): number {
    const buffer = this.#buffer;
    let pos = start + this.#skipBytes;
    while (buffer.size > 0 && pos < end) {
      const next = Math.min(end, pos + this.expectedBytes - buffer.size);
      buffer.append(bytes, pos, next, this.expectedBytes);
      pos = next;
      const { bytes: frame, size } = buffer;
      if (size < this.expectedBytes) break;
      buffer.reset();
      const frameEnd = this.#layout.readFrames(frame, 0, size, sink);
      if (frameEnd > 0) {
        pos += frameEnd - size;
        this.#allocator?.release?.(frame);
      } else {
        // Only the header is complete.
        buffer.reset(frame, size);
        this.expectedBytes = this.#layout.frameBytes(frame, 0, sink);
      }
    }
    this.#skipBytes = Math.max(pos - end, 0);
    return Math.min(pos, end);
  }
}

/** Splits a byte stream into frames. A frame that arrives within one read is passed on without a copy. */
export class FrameDecoder<Sink> extends FrameAssembler<Sink> {
  readonly #layout: FrameLayout<Sink>;
  readonly #sink: Sink;

  constructor(layout: FrameLayout<Sink>, sink: Sink, allocator?: Allocator) {
    super(layout, allocator);
    this.#layout = layout;
    this.#sink = sink;
  }

  /** Parses the next received bytes, and passes complete frames to the sink. Keeps no reference to `chunk`. */
  push(chunk: Uint8Array): void {
    const sink = this.#sink;
    const end = chunk.length;
    const start = this.isPartial ? this.resume(chunk, 0, end, sink) : 0;
    if (start === end) return;
    const pos = this.#layout.readFrames(chunk, start, end, sink);
    if (pos !== end) this.hold(chunk, pos, end, sink);
  }
}
