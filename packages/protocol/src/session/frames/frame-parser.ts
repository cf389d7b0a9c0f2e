import { ProtocolFault } from "@pipit/connection/unstable";
import { allocate } from "./bytes.ts";
import { countedHeadBytes, FrameType, frameHeadBytes, maxFrameBytes } from "./wire.ts";

/** Receives whole frames. The payload is `bytes[start … end)`, which may be kept. */
export interface FrameSink {
  onFrame(type: number, streamId: number, bytes: Uint8Array, start: number, end: number): void;
  /** Whether to stop parsing, since a frame has ended the connection. */
  readonly closed: boolean;
}

/** First size of the buffer for a frame that comes in parts. It grows with the bytes that come, so a false length allocates nothing. */
const firstPartBytes = 1024;

/** Borrowed frames of at least this size are copied one by one, so that the decoded value can refer to the copy. */
const leastOwnBytes = 4096;

/** When this share of a frame has come, its length is believed, and the rest of the buffer is allocated at once. */
const trustedShare = 1 / 16;

/**
 * Cuts received bytes into frames. A frame that lies within one read is passed on without a copy; one that spans several reads is
 * assembled in a buffer. Chunk frames, parts of a long message anyway, are passed on in the pieces in which they come.
 */
export class FrameParser {
  /** The frame that has come in part, and how many of its bytes have. */
  #part: Uint8Array | undefined;
  #filled = 0;
  /** Bytes needed to go on: those of the frame's head, then those of the whole frame. */
  #need = 0;
  /** Stream id of the chunk frame that has come in part, and how many of its bytes are missing. */
  #chunkId = 0;
  #chunkLeft = 0;

  /** Whether a part of a frame has come and the rest has not. */
  get partial(): boolean {
    return this.#part !== undefined || this.#chunkLeft > 0;
  }

  /**
   * Parses received bytes. If they are `borrowed`, their memory is reused after this returns: the sink then gets copies of the frames,
   * except for chunks, whose bytes it must not keep.
   *
   * @throws ProtocolFault for a length outside 5 … {@link maxFrameBytes}; the connection cannot go on then
   */
  push(bytes: Uint8Array, sink: FrameSink, borrowed = false): void {
    const end = bytes.length;
    let pos = 0;
    if (this.#chunkLeft > 0) pos = this.#continueChunk(bytes, sink);
    else if (this.#part !== undefined) pos = this.#finishPart(bytes, sink);
    while (end - pos >= frameHeadBytes && !sink.closed) {
      const next = pos + 4 + frameLength(bytes, pos);
      const type = bytes[pos + 4] ?? 0;
      if (next > end) {
        if (type !== FrameType.chunk) break;
        return this.#beginChunk(bytes, pos, next, sink);
      }
      if (borrowed && type !== FrameType.chunk) pos = handOnCopies(bytes, pos, sink);
      else {
        sink.onFrame(type, readU32(bytes, pos + 5), bytes, pos + frameHeadBytes, next);
        pos = next;
      }
    }
    if (pos < end && !sink.closed) this.#keep(bytes, pos);
  }

  #beginChunk(bytes: Uint8Array, pos: number, next: number, sink: FrameSink): void {
    this.#chunkId = readU32(bytes, pos + 5);
    this.#chunkLeft = next - bytes.length;
    const start = pos + frameHeadBytes;
    if (start < bytes.length) sink.onFrame(FrameType.chunk, this.#chunkId, bytes, start, bytes.length);
  }

  #continueChunk(bytes: Uint8Array, sink: FrameSink): number {
    const count = Math.min(this.#chunkLeft, bytes.length);
    this.#chunkLeft -= count;
    if (count > 0) sink.onFrame(FrameType.chunk, this.#chunkId, bytes, 0, count);
    return count;
  }

  #finishPart(bytes: Uint8Array, sink: FrameSink): number {
    let pos = 0;
    while (this.#part !== undefined && pos < bytes.length) {
      const count = Math.min(this.#need - this.#filled, bytes.length - pos);
      this.#append(bytes, pos, count);
      pos += count;
      if (this.#filled < this.#need) break;
      const part = this.#part;
      if (this.#need === frameHeadBytes) {
        this.#need = 4 + frameLength(part, 0);
        if (this.#need > frameHeadBytes) continue;
      }
      this.#part = undefined;
      const whole = part.length === this.#need ? part : part.subarray(0, this.#need);
      sink.onFrame(whole[4] ?? 0, readU32(whole, 5), whole, frameHeadBytes, this.#need);
    }
    return pos;
  }

  #keep(bytes: Uint8Array, pos: number): void {
    const count = bytes.length - pos;
    this.#need = count < frameHeadBytes ? frameHeadBytes : 4 + frameLength(bytes, pos);
    const trusted = count >= this.#need * trustedShare;
    this.#part = allocate(trusted ? this.#need : Math.max(firstPartBytes, count * 2));
    this.#filled = 0;
    this.#append(bytes, pos, count);
  }

  #append(bytes: Uint8Array, pos: number, count: number): void {
    let part = this.#part ?? allocate(firstPartBytes);
    const filled = this.#filled + count;
    if (filled > part.length) {
      const trusted = filled >= this.#need * trustedShare;
      const larger = allocate(trusted ? this.#need : Math.max(filled, part.length * 2));
      larger.set(part.subarray(0, this.#filled));
      part = larger;
    }
    part.set(bytes.subarray(pos, pos + count), this.#filled);
    this.#filled = filled;
    this.#part = part;
  }
}

/** Copies the frame at `start` and passes it on: alone if it is large, or together with the small ones after it. Returns where they end. */
function handOnCopies(bytes: Uint8Array, start: number, sink: FrameSink): number {
  let end = start;
  while (bytes.length - end >= frameHeadBytes) {
    const size = 4 + readU32(bytes, end);
    const fits = size >= frameHeadBytes && size <= bytes.length - end && bytes[end + 4] !== FrameType.chunk;
    if (!fits || (size >= leastOwnBytes && end > start)) break; // the parser reports a bad length
    end += size;
    if (size >= leastOwnBytes) break;
  }
  const copy = allocate(end - start);
  copy.set(bytes.subarray(start, end));
  for (let pos = 0; pos < copy.length && !sink.closed; ) {
    const next = pos + 4 + readU32(copy, pos);
    sink.onFrame(copy[pos + 4] ?? 0, readU32(copy, pos + 5), copy, pos + frameHeadBytes, next);
    pos = next;
  }
  return end;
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
    ((bytes[pos] ?? 0) |
      ((bytes[pos + 1] ?? 0) << 8) |
      ((bytes[pos + 2] ?? 0) << 16) |
      ((bytes[pos + 3] ?? 0) << 24)) >>>
    0
  );
}
