import { frameHeaderBytes, FrameReader } from "../support/frame-reader.ts";

/** Returns a new buffer with the length prefix, a little-endian u32, followed by `payload`. */
export function encodeFrame(payload: Uint8Array): Uint8Array {
  const frame = new Uint8Array(frameHeaderBytes + payload.length);
  new DataView(frame.buffer).setUint32(0, payload.length, true);
  frame.set(payload, frameHeaderBytes);
  return frame;
}

/** Creates a reader that throws RangeError for a frame above the limit, whose peer is hostile or not a member. */
export function gossipFrames(maxFrameBytes: number): FrameReader {
  return new FrameReader((header) => {
    const length = header.readUInt32LE(0);
    if (length <= maxFrameBytes) return length;
    throw new RangeError(`Cannot read a gossip frame of ${length} bytes: the limit is ${maxFrameBytes}`);
  });
}
