import { FrameType, frameHeadBytes, paceMark, pingBytes } from "../frames/constants.ts";

/*
 * The marks of {@link Pace} are sent as numbered pings. All other pings carry the number of the last mark, since a peer
 * that defers its pongs may answer only the last ping. That pong acknowledges the earlier marks too.
 */

/** Placeholder ping sequence number, meaning that no ping has yet been sent to track bulk data in flight. */
export const noMark = 0xffff_ffff;

/** Builds a pacing ping ("mark"): a numbered ping whose pong shows that the peer has read all earlier data. */
export function markFrame(number: number): Uint8Array {
  return pingFrame(paceMark, number);
}

/** Builds a ping frame. Its payload holds its purpose (`kind`) and the number of the last data-tracking ping. */
export function pingFrame(kind: number, lastMark: number, trafficMark = 0): Uint8Array {
  const frame = new Uint8Array(frameHeadBytes + pingBytes);
  const view = new DataView(frame.buffer);
  view.setUint32(0, frame.length - 4, true);
  frame[4] = FrameType.ping;
  frame[frameHeadBytes] = kind;
  view.setUint32(frameHeadBytes + 1, lastMark, true);
  view.setUint16(frameHeadBytes + 5, trafficMark, true);
  return frame;
}

/** Reads from a keepalive pong's payload how many bursts of output preceded its ping. */
export function readTrafficMark(bytes: Uint8Array, start: number): number {
  return (bytes[start + 5] ?? 0) | ((bytes[start + 6] ?? 0) << 8);
}

/** Reads a ping sequence number from a pong's payload. The peer has read all data sent before that ping. */
export function readMark(bytes: Uint8Array, start: number): number {
  const at = (offset: number): number => bytes[start + offset] ?? 0;
  return (at(1) | (at(2) << 8) | (at(3) << 16) | (at(4) << 24)) >>> 0;
}
