import { FrameType, frameHeadBytes, paceMark, pingBytes } from "../frames/constants.ts";

/*
 * The marks of {@link Pace} are sent as numbered pings. All other pings carry the number of the last mark, since a peer
 * that defers its pongs may answer only the last ping. That pong acknowledges the earlier marks too.
 */

/** The sequence number that pings carry before any pacing ping (which tracks bulk data in flight) was sent. */
export const noMark = 0xffff_ffff;

/** Builds a pacing ping ("mark"): a numbered ping whose pong shows that the peer has read all earlier data. */
export function markFrame(number: number): Uint8Array {
  return pingFrame(paceMark, number);
}

/** A ping frame whose payload starts with `kind`. The pong echoes the payload. */
export function pingFrame(kind: number, lastMark: number): Uint8Array {
  const frame = new Uint8Array(frameHeadBytes + pingBytes);
  const view = new DataView(frame.buffer);
  view.setUint32(0, frame.length - 4, true);
  frame[4] = FrameType.ping;
  frame[frameHeadBytes] = kind;
  view.setUint32(frameHeadBytes + 1, lastMark, true);
  return frame;
}

/** Reads from the pong payload at `bytes[start]` the sequence number of the last pacing ping that it acknowledges. */
export function readMark(bytes: Uint8Array, start: number): number {
  const at = (offset: number): number => bytes[start + offset] ?? 0;
  return (at(1) | (at(2) << 8) | (at(3) << 16) | (at(4) << 24)) >>> 0;
}
