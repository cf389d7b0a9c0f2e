import { FrameDecoder, type FrameLayout } from "@pipit/connection/unstable";
import { i32, maxNameBytes } from "./message-head.ts";
import type { MessageSink, MessageSplitter } from "./message-splitter.ts";

/** Each frame begins with its length. */
const headerBytes = 4;

/** Bytes of an oversized message that are passed on: enough to identify the call. */
const keptBytes = maxNameBytes + 64;

function frameBytes(bytes: Uint8Array, start: number, sink: MessageSink): number {
  const size = i32(bytes, start);
  return headerBytes + (size > sink.maxMessageBytes ? Math.min(size, keptBytes) : size);
}

function readFrames(bytes: Uint8Array, start: number, end: number, sink: MessageSink): number {
  let pos = start;
  while (end - pos >= headerBytes && sink.isReading) {
    const size = i32(bytes, pos);
    if (size <= 0) {
      sink.onFault(`a frame of ${size} bytes`);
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

/** Splits the framed transport (`TFramedTransport`) into messages. */
export class FrameSplitter extends FrameDecoder<MessageSink> implements MessageSplitter {
  constructor(sink: MessageSink) {
    super(layout, sink);
  }
}
