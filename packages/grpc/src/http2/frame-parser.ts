import type { Reader } from "@pipit/codec";
import { FrameAssembler, type FrameLayout } from "@pipit/connection/unstable";
import { ErrorCode, Flag, frameHeadBytes, FrameType, Http2Fault, u24, u31 } from "./frames.ts";

/** Receives frames. Bytes are valid only until the method returns. */
export interface FrameSink {
  /** Whether to stop parsing, since a frame has ended the connection. */
  readonly closed: boolean;
  /**
   * HEADERS begin at `pos`. Takes them and the frames after them if together they are a whole request or response, and returns where that ends;
   * `pos` if they are not.
   */
  takeWhole(bytes: Uint8Array, view: DataView, pos: number, end: number): number;
  /** A whole frame of any type but DATA. Its payload is `bytes[start … end)`. */
  onFrame(type: number, flags: number, streamId: number, bytes: Uint8Array, start: number, end: number): void;
  /**
   * DATA, or a part of it: `bytes[start … end)`, in the pieces in which it comes.
   *
   * @param padding bytes of the frame that are no data but count for the windows; given with the last part
   * @param isLast whether it is the last part of the frame
   */
  onData(
    streamId: number,
    flags: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    padding: number,
    isLast: boolean,
  ): void;
}

/** Longest frame that is no DATA: these are held until they are complete. */
const maxHeldFrameBytes = 32 * 1024;

/** Cuts received bytes into frames. A frame within one read is passed on without a copy; DATA always is. */
export class FrameParser implements FrameLayout<FrameSink> {
  readonly headerBytes: number = frameHeadBytes;
  readonly #maxFrameBytes: number;
  readonly #reader: Reader;
  readonly #assembler: FrameAssembler<FrameSink> = new FrameAssembler(this);
  /** The DATA frame whose payload is arriving, and how much of it is missing. */
  #dataId = 0;
  #dataFlags = 0;
  #dataLeft = 0;
  #paddingLeft = 0;
  #padding = 0;

  /** @param reader set to what is read. Parsers may share it */
  constructor(maxFrameBytes: number, reader: Reader) {
    this.#maxFrameBytes = maxFrameBytes;
    this.#reader = reader;
  }

  /** Whether a frame has come in part. */
  get partial(): boolean {
    return this.#assembler.isPartial || this.#dataLeft + this.#paddingLeft > 0;
  }

  /** Parses received bytes. @throws Http2Fault for a frame that is too long, or whose padding is */
  push(bytes: Uint8Array, sink: FrameSink): void {
    const end = bytes.length;
    const start = this.#assembler.isPartial ? this.#assembler.resume(bytes, 0, end, sink) : 0;
    const pos = this.readFrames(bytes, start, end, sink);
    if (pos < end) this.#assembler.hold(bytes, pos, end, sink);
  }

  frameBytes(bytes: Uint8Array, start: number): number {
    // A DATA payload is never buffered, so only its Pad Length field can be missing.
    return frameHeadBytes + (bytes[start + 3] === FrameType.data ? 1 : u24(bytes, start));
  }

  readFrames(bytes: Uint8Array, start: number, end: number, sink: FrameSink): number {
    // The reader keeps the view, since it decodes the messages in these bytes next.
    this.#reader.reset(bytes);
    const { view } = this.#reader;
    for (let pos = start; pos < end && !sink.closed; ) {
      if (this.#dataLeft + this.#paddingLeft > 0) pos = this.#continueData(bytes, pos, sink);
      else {
        const next = end - pos >= frameHeadBytes ? this.#read(bytes, view, pos, end, sink) : pos;
        if (next === pos) return pos;
        pos = next;
      }
    }
    return end;
  }

  /** Reads the frame at `pos`, whose head is complete. Returns where it ends, or `pos` if more of it must come. */
  #read(bytes: Uint8Array, view: DataView, pos: number, end: number, sink: FrameSink): number {
    const head = view.getUint32(pos);
    const length = head >>> 8;
    const type = head & 0xff;
    if (length > this.#maxFrameBytes) throw tooLong(length, this.#maxFrameBytes, ErrorCode.frameSizeError);
    if (type === FrameType.data) return this.#readData(bytes, pos, end, length, sink);
    if (length > maxHeldFrameBytes) throw tooLong(length, maxHeldFrameBytes, ErrorCode.enhanceYourCalm);
    const start = pos + frameHeadBytes;
    if (start + length > end) return pos;
    if (type === FrameType.headers) {
      const next = sink.takeWhole(bytes, view, pos, end);
      if (next > pos) return next;
    }
    sink.onFrame(type, bytes[pos + 4] as number, u31(bytes, pos + 5), bytes, start, start + length);
    return start + length;
  }

  #readData(bytes: Uint8Array, pos: number, end: number, length: number, sink: FrameSink): number {
    const flags = bytes[pos + 4] as number;
    const frameEnd = pos + frameHeadBytes + length;
    let start = pos + frameHeadBytes;
    let padding = 0;
    if ((flags & Flag.padded) !== 0) {
      if (length === 0) throw new Http2Fault(ErrorCode.frameSizeError, "Padded DATA without a length of its padding");
      if (start === end) return pos;
      const count = bytes[start++] as number;
      if (count >= length) throw new Http2Fault(ErrorCode.protocolError, "Padding longer than its frame");
      padding = count + 1;
    }
    const dataEnd = frameEnd - Math.max(padding - 1, 0);
    const streamId = u31(bytes, pos + 5);
    if (frameEnd <= end) {
      sink.onData(streamId, flags, bytes, start, dataEnd, padding, true);
      return frameEnd;
    }
    const cut = Math.min(dataEnd, end);
    this.#dataId = streamId;
    this.#dataFlags = flags;
    this.#dataLeft = dataEnd - cut;
    this.#paddingLeft = frameEnd - Math.max(dataEnd, end);
    this.#padding = padding;
    if (start < cut) sink.onData(streamId, flags, bytes, start, cut, 0, false);
    return end;
  }

  #continueData(bytes: Uint8Array, pos: number, sink: FrameSink): number {
    const dataEnd = Math.min(pos + this.#dataLeft, bytes.length);
    const end = Math.min(dataEnd + this.#paddingLeft, bytes.length);
    this.#dataLeft -= dataEnd - pos;
    this.#paddingLeft -= end - dataEnd;
    const isLast = this.#dataLeft + this.#paddingLeft === 0;
    sink.onData(this.#dataId, this.#dataFlags, bytes, pos, dataEnd, isLast ? this.#padding : 0, isLast);
    return end;
  }
}

/** "HTT": what the answer of a server without HTTP/2, "HTTP/1.1 400 …", has where the length of a frame stands. */
const http1Length = 0x485454;

function tooLong(length: number, most: number, code: number): Http2Fault {
  if (length === http1Length)
    return new Http2Fault(code, "The answer is HTTP/1: this port has no gRPC, or expects TLS");
  return new Http2Fault(code, `Frame of ${length} bytes: at most ${most} are accepted`);
}
