import type { Reader } from "@pipit/codec";
import { FrameAssembler } from "@pipit/connection/internal";
import type { FrameLayout } from "@pipit/connection/unstable";
import { ErrorCode, Flag, frameHeaderBytes, FrameType, Http2Fault, u24, u31 } from "./frames.ts";

/** Receives HTTP/2 frames. The bytes passed to a method are valid only until it returns. */
export interface FrameSink {
  /** Whether the connection has been closed, so that the parser must not deliver further frames. */
  readonly closed: boolean;
  /** Receives a complete frame of any type but DATA. The payload is `bytes[start … end)`. */
  onFrame(type: number, flags: number, streamId: number, bytes: Uint8Array, start: number, end: number): void;
  /**
   * Receives the payload of a DATA frame, `bytes[start … end)`, in as many parts as it arrives in.
   *
   * @param padding padding bytes, which count towards flow control; reported with the last part
   * @param isLast whether this is the last part of the frame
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

/** Default maximum payload of a frame other than DATA, in bytes. Such frames are buffered until they are complete. */
const maxHeldFrameBytes = 32 * 1024;

/** Splits a byte stream into HTTP/2 frames. DATA, and any frame within one read, is passed on without a copy. */
export class FrameParser implements FrameLayout<FrameSink> {
  readonly headerBytes: number = frameHeaderBytes;
  readonly #maxFrameBytes: number;
  readonly #maxHeldBytes: number;
  readonly #reader: Reader;
  readonly #assembler: FrameAssembler<FrameSink> = new FrameAssembler(this);
  /** The stream id of the DATA frame that is only partly received. */
  #dataId = 0;
  #dataFlags = 0;
  #dataLeft = 0;
  #paddingLeft = 0;
  #padding = 0;

  /** Creates a frame parser. `reader` is pointed at each received chunk in turn, so parsers may share one reader. */
  constructor(maxFrameBytes: number, reader: Reader, maxHeldBytes: number = maxHeldFrameBytes) {
    this.#maxHeldBytes = maxHeldBytes;
    this.#maxFrameBytes = maxFrameBytes;
    this.#reader = reader;
  }

  /** Whether a frame is partly received. */
  get partial(): boolean {
    return this.#assembler.isPartial || this.#dataLeft + this.#paddingLeft > 0;
  }

  /** Parses received bytes. @throws Http2Fault for an oversized frame or invalid padding */
  push(bytes: Uint8Array, sink: FrameSink): void {
    const end = bytes.length;
    const start = this.#assembler.isPartial ? this.#assembler.resume(bytes, 0, end, sink) : 0;
    const pos = this.readFrames(bytes, start, end, sink);
    if (pos < end) this.#assembler.hold(bytes, pos, end, sink);
  }

  frameBytes(bytes: Uint8Array, start: number): number {
    // A DATA payload is never buffered, so only its Pad Length field can be missing.
    return frameHeaderBytes + (bytes[start + 3] === FrameType.data ? 1 : u24(bytes, start));
  }

  readFrames(bytes: Uint8Array, start: number, end: number, sink: FrameSink): number {
    // The reader keeps the view, since it decodes the messages in these bytes next.
    this.#reader.reset(bytes);
    const { view } = this.#reader;
    for (let pos = start; pos < end && !sink.closed;) {
      if (this.#dataLeft + this.#paddingLeft > 0) pos = this.#continueData(bytes, pos, sink);
      else {
        const next = end - pos >= frameHeaderBytes ? this.#read(bytes, view, pos, end, sink) : pos;
        if (next === pos) return pos;
        pos = next;
      }
    }
    return end;
  }

  /** Reads the frame at `pos`, whose header is complete. Returns its end, or `pos` if more bytes are needed. */
  #read(bytes: Uint8Array, view: DataView, pos: number, end: number, sink: FrameSink): number {
    const lengthAndType = view.getUint32(pos);
    const length = lengthAndType >>> 8;
    const type = lengthAndType & 0xff;
    if (length > this.#maxFrameBytes) throw tooLong(length, this.#maxFrameBytes, ErrorCode.frameSizeError);
    if (type === FrameType.data) return this.#readData(bytes, pos, end, length, sink);
    if (length > this.#maxHeldBytes) throw tooLong(length, this.#maxHeldBytes, ErrorCode.enhanceYourCalm);
    const start = pos + frameHeaderBytes;
    if (start + length > end) return pos;
    sink.onFrame(type, bytes[pos + 4] as number, u31(bytes, pos + 5), bytes, start, start + length);
    return start + length;
  }

  #readData(bytes: Uint8Array, pos: number, end: number, length: number, sink: FrameSink): number {
    const flags = bytes[pos + 4] as number;
    const frameEnd = pos + frameHeaderBytes + length;
    let start = pos + frameHeaderBytes;
    let padding = 0;
    if ((flags & Flag.padded) !== 0) {
      if (length === 0) throw new Http2Fault(ErrorCode.frameSizeError, "Padded DATA frame without a Pad Length field");
      if (start === end) return pos;
      const count = bytes[start++] as number;
      if (count >= length) throw new Http2Fault(ErrorCode.protocolError, "Padding exceeds the frame payload");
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

/** The frame length that results from parsing an HTTP/1 response ("HTT") as HTTP/2. */
const http1Length = 0x485454;

function tooLong(length: number, maxBytes: number, code: number): Http2Fault {
  if (length === http1Length)
    return new Http2Fault(code, "The server responded with HTTP/1: the port does not serve gRPC, or expects TLS");
  return new Http2Fault(code, `Frame of ${length} bytes: at most ${maxBytes} are accepted`);
}
