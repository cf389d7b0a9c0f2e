import { FrameDecoder, type FrameLayout } from "./frame-decoder.ts";
import type { Allocator } from "./reassembly-buffer.ts";

/** Receives the messages that a splitter finds in a byte stream. */
export interface MessageSink {
  /** The maximum size of a message, in bytes. */
  readonly maxMessageBytes: number;
  /** Whether the connection still accepts messages. False once it has closed, which stops frame parsing. */
  readonly isReading: boolean;
  /** Receives the message `bytes[start … end)`, which is valid only until this method returns. */
  onMessage(bytes: Uint8Array, start: number, end: number): void;
  /** Receives the beginning of a message whose `size` exceeds the limit. The rest is skipped. */
  onTooLong(bytes: Uint8Array, start: number, end: number, size: number): void;
  /** Reports a protocol error: the received bytes are malformed, or an oversized message cannot be skipped. */
  onFault(message: string): void;
}

/** Size in bytes of the length prefix that begins each frame. */
const headerBytes = 4;

/** How many leading bytes of an oversized message are still delivered, so that its Thrift header can be read. */
const keptBytes = 1024 + 64;

function i32(bytes: Uint8Array, at: number): number {
  const high = ((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16);
  return high | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number);
}

function frameBytes(bytes: Uint8Array, start: number, sink: MessageSink): number {
  const size = i32(bytes, start);
  return headerBytes + (size > sink.maxMessageBytes ? Math.min(size, keptBytes) : size);
}

function readFrames(bytes: Uint8Array, start: number, end: number, sink: MessageSink): number {
  let pos = start;
  while (end - pos >= headerBytes && sink.isReading) {
    const size = i32(bytes, pos);
    if (size <= 0) {
      sink.onFault(`invalid frame length ${size}`);
      return end;
    }
    const next = pos + frameBytes(bytes, pos, sink);
    if (next > end) break;
    if (size > sink.maxMessageBytes) sink.onTooLong(bytes, pos + headerBytes, next, size);
    else sink.onMessage(bytes, pos + headerBytes, next);
    pos += headerBytes + size;
  }
  return sink.isReading ? pos : end;
}

const layout: FrameLayout<MessageSink> = { headerBytes, frameBytes, readFrames };

/** Splits messages that are prefixed with a 32-bit big-endian length, as in Thrift's `TFramedTransport`. */
export class LengthPrefixedSplitter extends FrameDecoder<MessageSink> {
  constructor(sink: MessageSink, allocator?: Allocator) {
    super(layout, sink, allocator);
  }
}
