import { viewOf } from "@pipit/codec/internal";
import { reassemblyPool } from "@pipit/connection/internal";
import { FrameDecoder, type FrameLayout } from "@pipit/connection/unstable";
import { type Frame, headBytes } from "./frames.ts";

/** Receives the complete `dubbo://` frames that are split from a connection's byte stream. */
export interface FrameSink {
  /** Maximum size of a frame's body, in bytes. */
  readonly maxMessageBytes: number;
  /** Whether frame parsing should continue. False once handling a frame has closed the connection. */
  readonly isReading: boolean;
  onFrame(frame: Frame): void;
  /** Called for a frame whose body of `size` bytes exceeds the limit. The body is skipped; `frame` has the header. */
  onTooLong(frame: Frame, size: number): void;
  /** Called when the received bytes violate the Dubbo protocol, for example if the peer uses another protocol. */
  onFault(message: string): void;
}

const layout: FrameLayout<FrameSink> = { headerBytes: headBytes, frameBytes, readFrames };

/** Splits a byte stream into Dubbo frames. */
export class FrameSplitter extends FrameDecoder<FrameSink> {
  constructor(sink: FrameSink) {
    super(layout, sink, reassemblyPool);
  }
}

function frameBytes(bytes: Uint8Array, start: number): number {
  return headBytes + viewOf(bytes).getUint32(start + 12);
}

function readFrames(bytes: Uint8Array, start: number, end: number, sink: FrameSink): number {
  let pos = start;
  while (pos < end && sink.isReading) {
    if (bytes[pos] !== 0xda || (pos + 1 < end && bytes[pos + 1] !== 0xbb)) {
      sink.onFault("a frame does not begin with the Dubbo magic number 0xdabb");
      return end;
    }
    if (end - pos < headBytes) break;
    const size = frameBytes(bytes, pos) - headBytes;
    const next = pos + headBytes + size;
    if (size > sink.maxMessageBytes) sink.onTooLong(frameAt(bytes, pos, 0), size);
    else if (next > end) break;
    else sink.onFrame(frameAt(bytes, pos, size));
    pos = next;
  }
  return sink.isReading ? pos : end;
}

function frameAt(bytes: Uint8Array, pos: number, size: number): Frame {
  const start = pos + headBytes;
  const id = viewOf(bytes).getBigInt64(pos + 4);
  return { flags: bytes[pos + 2] as number, status: bytes[pos + 3] as number, id, bytes, start, end: start + size };
}
