import { allocate } from "@pipit/codec/internal";
import { FrameAssembler, ProtocolFault } from "@pipit/connection/internal";
import type { FrameLayout } from "@pipit/connection/unstable";
import { countedHeadBytes, FrameType, frameHeadBytes, maxFrameBytes } from "./constants.ts";

/** Receives whole frames. The payload is `bytes[start … end)`, which may be kept unless it is read in place. */
export interface FrameSink {
  onFrame(type: number, streamId: number, bytes: Uint8Array, start: number, end: number): void;
  /** Whether to stop parsing, since a frame has ended the connection. */
  readonly closed: boolean;
  /** Frames of this type are read in place if they are below {@link minSeparateCopyBytes}. They must not be kept. */
  readonly inPlaceType?: number | undefined;
}

/** Frames this large get their own copy out of a reused read buffer, so that decoded values can refer to the copy. */
export const minSeparateCopyBytes = 4096;

/** The frame format of the native protocol, as needed to reassemble a frame that spans several socket reads. */
const layout: FrameLayout<FrameSink> = {
  headerBytes: frameHeadBytes,
  frameBytes: (bytes, start) => 4 + frameLength(bytes, start),
  readFrames(bytes, start, end, sink) {
    if (start + 4 + frameLength(bytes, start) > end) return start;
    sink.onFrame(bytes[start + 4] as number, readU32(bytes, start + 5), bytes, start + frameHeadBytes, end);
    return end;
  },
};

/**
 * Splits received bytes into frames. A frame within one read is passed on without a copy; a frame that spans reads is
 * reassembled in a buffer. Chunk frames are passed on piecewise, since they are parts of a long message anyway.
 */
export class FrameParser {
  readonly #assembler = new FrameAssembler(layout, { take: allocate });
  /** The stream id of the partly received chunk frame, and the number of its missing bytes. */
  #chunkId = 0;
  #chunkLeft = 0;

  /** Whether a frame is partly received. */
  get partial(): boolean {
    return this.#assembler.isPartial || this.#chunkLeft > 0;
  }

  /**
   * Parses received bytes into frames. If `borrowed`, the memory is reused after this method returns, so the sink gets
   * copies of the frames, except for chunks of large messages and small frames of its `inPlaceType`.
   *
   * @throws ProtocolFault for a frame length outside 5 … {@link maxFrameBytes}; the connection must then close
   */
  push(bytes: Uint8Array, sink: FrameSink, borrowed = false): void {
    const end = bytes.length;
    let pos = 0;
    if (this.#chunkLeft > 0) pos = this.#continueChunk(bytes, 0, sink);
    else if (this.#assembler.isPartial) pos = this.#assembler.resume(bytes, 0, end, sink);
    while (end - pos >= frameHeadBytes && !sink.closed) {
      const next = pos + 4 + frameLength(bytes, pos);
      const type = bytes[pos + 4] as number;
      const isChunk = type === FrameType.chunk;
      const isInPlace = isChunk || (type === sink.inPlaceType && next - pos < minSeparateCopyBytes);
      if (next > end) {
        if (!isChunk) break;
        this.#chunkId = readU32(bytes, pos + 5);
        this.#chunkLeft = next - pos - frameHeadBytes;
        pos = this.#continueChunk(bytes, pos + frameHeadBytes, sink);
      } else if (borrowed && !isInPlace) {
        const copy = copyFrames(bytes, pos);
        this.push(copy, sink);
        pos += copy.length;
      } else {
        sink.onFrame(type, readU32(bytes, pos + 5), bytes, pos + frameHeadBytes, next);
        pos = next;
      }
    }
    if (pos < end && !sink.closed) this.#assembler.hold(bytes, pos, end, sink);
  }

  /** Passes on the part of a chunk frame's payload that begins at `start`. Returns the offset after that part. */
  #continueChunk(bytes: Uint8Array, start: number, sink: FrameSink): number {
    const end = Math.min(start + this.#chunkLeft, bytes.length);
    this.#chunkLeft -= end - start;
    if (end > start) sink.onFrame(FrameType.chunk, this.#chunkId, bytes, start, end);
    return end;
  }
}

/** Copies complete frames out of a reused read buffer: one large frame, or consecutive small ones. */
function copyFrames(bytes: Uint8Array, start: number): Uint8Array {
  let end = start;
  while (bytes.length - end >= frameHeadBytes) {
    const size = 4 + readU32(bytes, end);
    const fits = size >= frameHeadBytes && size <= bytes.length - end && bytes[end + 4] !== FrameType.chunk;
    if (!fits || (size >= minSeparateCopyBytes && end > start)) break; // the parser reports a bad length
    end += size;
    if (size >= minSeparateCopyBytes) break;
  }
  const copy = allocate(end - start);
  copy.set(bytes.subarray(start, end));
  return copy;
}

function frameLength(bytes: Uint8Array, pos: number): number {
  const length = readU32(bytes, pos);
  if (length < countedHeadBytes || length > maxFrameBytes) throw badLength(length);
  return length;
}

function badLength(length: number): ProtocolFault {
  return new ProtocolFault(`Frame length ${length}: expected ${countedHeadBytes} to ${maxFrameBytes}`);
}

function readU32(bytes: Uint8Array, pos: number): number {
  return (
    ((bytes[pos] as number) |
      ((bytes[pos + 1] as number) << 8) |
      ((bytes[pos + 2] as number) << 16) |
      ((bytes[pos + 3] as number) << 24)) >>>
    0
  );
}
