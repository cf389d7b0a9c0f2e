import { firstByte, i32, maxNameBytes } from "./message-head.ts";
import { binary, compact, type Protocol } from "./protocol.ts";

/** A peer's combination of Thrift protocol and transport. */
export interface Style {
  readonly protocol: Protocol;
  /** Whether messages are length-prefixed (the framed transport) or not (the buffered transport). */
  readonly isFramed: boolean;
}

/**
 * A connection is detected as framed Thrift only if its first byte, the top byte of the frame length, is below this
 * value. That allows a first frame under 2^28 bytes. Text protocols and TLS start with a higher byte.
 */
const frameByteLimit = 16;

/** Detects protocol and transport from a client's first bytes. `more` if too few; undefined if they are not Thrift. */
export function recogniseStyle(first: Uint8Array): Style | "more" | undefined {
  if (first.length === 0) return "more";
  const buffered = protocolAt(first, 0);
  if (buffered !== undefined) return buffered === "more" ? buffered : { protocol: buffered, isFramed: false };
  // A frame begins with its length.
  if ((first[0] as number) >= frameByteLimit) return undefined;
  if (first.length < 9) return "more";
  const framed = protocolAt(first, 4);
  if (framed !== undefined) return framed === "more" ? framed : { protocol: framed, isFramed: true };
  // The non-strict binary protocol starts with the length of the method name, followed by the name.
  const isName = (at: number): boolean => {
    const size = i32(first, at);
    return size > 0 && size <= maxNameBytes && /[A-Za-z_]/.test(String.fromCharCode(first[at + 4] as number));
  };
  if (isName(0)) return { protocol: binary, isFramed: false };
  return isName(4) ? { protocol: binary, isFramed: true } : undefined;
}

function protocolAt(bytes: Uint8Array, at: number): Protocol | "more" | undefined {
  const first = bytes[at];
  const second = bytes[at + 1];
  if (first !== firstByte.binary && first !== firstByte.compact) return undefined;
  if (second === undefined) return "more";
  if (first === firstByte.binary) return second === 1 ? binary : undefined;
  return (second & 31) === 1 ? compact : undefined;
}
