/* oxlint-disable import/no-mutable-exports -- the decoder reads these variables; only this file sets them */
/* oxlint-disable no-var -- V8 checks at each use of a `let` that it is initialized, which costs a tenth of decoding */
/**
 * The state of the CBOR decoder. Decoding never calls user code, so only one message is decoded at a time and the state
 * can live in module variables, which need not be passed around and minify to one letter.
 *
 * A CBOR item starts with a *head* (RFC 8949 section 3): a byte with the major type in its upper 3 bits and `info` in
 * the lower 5, followed by more bytes if `info` is 24 or more. They encode the *argument*: an integer or a length.
 *
 * Throughout the decoder, `at` is the position of an item's head, for error reporting.
 */
import type { CodecErrorCode } from "../bytes/codec-error.ts";
import { fail as failWithoutPos } from "../bytes/fault.ts";
import { cborMaxDepth } from "./cbor-tags.ts";

/** The byte that ends an item of indefinite length. */
const breakByte = 0xff;
/** The length reported for indefinite-length items, which end with a break byte. */
export const indefiniteLength = -1;

const noMemory = /* @__PURE__ */ new ArrayBuffer(0);
const noBytes = /* @__PURE__ */ new Uint8Array(noMemory);
const noView = /* @__PURE__ */ new DataView(noMemory);

export var bytes: Uint8Array = noBytes;
export var view: DataView = noView;
export var pos = 0;
export var end = 0;
/** Whether byte strings are views of the message, not copies. */
export var views = false;
/** The byte offset that is reported if CBOR decoding fails. */
export var faultPos = 0;
/** How many more levels of CBOR arrays, maps and tags may be nested before the depth limit is exceeded. */
var levelsLeft = 0;

/** The bytes and the read position from which a CBOR message is decoded. */
export interface CborInput {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  pos: number;
}

/** Starts decoding a message, which must end at or before `stop`. */
export function open(from: CborInput, stop: number, withViews: boolean): void {
  ({ bytes, view, pos } = from);
  end = stop;
  levelsLeft = cborMaxDepth;
  views = withViews;
}

/** Ends decoding of the current CBOR message, and drops the references to its bytes. */
export function close(): void {
  bytes = noBytes;
  view = noView;
}

/** Moves the CBOR decoder's read position to the byte offset `at`. */
export function seek(at: number): void {
  pos = at;
}

/** Sets the byte offset to report if decoding fails. Call it before a helper that throws without an offset. */
export function setFaultPos(at: number): void {
  faultPos = at;
}

export function fail(code: CodecErrorCode, detail: string, at: number): never {
  faultPos = at;
  failWithoutPos(code, detail);
}

export function expected(what: string, at: number, code: CodecErrorCode = "malformed"): never {
  fail(code, `expected ${what}`, at);
}

/** Returns the position after the next `count` bytes. Throws if the message is shorter. */
export function positionAfter(count: number): number {
  if (count > end - pos) failTruncated();
  return pos + count;
}

/** Fails because the message ends before the item at the current position does. */
export function failTruncated(): never {
  return fail("truncated", "unexpected end of input", pos);
}

/** Reads the argument of a CBOR item header (RFC 8949 section 3): a value or length of up to 64 bits. */
export function readArgument(info: number, at: number): number | bigint {
  if (info < 24) return info;
  if (info > 27) expected("a CBOR item, got a reserved initial byte", at);
  const start = pos;
  pos = positionAfter(1 << (info - 24));
  if (info === 24) return bytes[start]!;
  if (info === 25) return view.getUint16(start);
  if (info === 26) return view.getUint32(start);
  // Prefer a number, because bigints are heap-allocated and slower.
  const high = view.getUint32(start);
  return high > 0x1fffff ? view.getBigUint64(start) : high * 0x100000000 + view.getUint32(start + 4);
}

/** Reads the length of a CBOR string, array or map. Throws unless the input has `minBytes` left per element. */
export function readLength(info: number, at: number, minBytes: number): number {
  if (info === 31) return indefiniteLength;
  const length = info < 24 ? info : Number(readArgument(info, at));
  positionAfter(length * minBytes);
  return length;
}

/** Enters an array, map or tag, and enforces the depth limit. */
export function enter(at: number): void {
  if (--levelsLeft < 0) fail("depth", "nested too deep", at);
}

export function leave(): void {
  levelsLeft++;
}

/** Whether an indefinite-length CBOR item ends at the read position. If so, skips its break byte (0xff). */
export function takeBreak(): boolean {
  const found = pos < end && bytes[pos] === breakByte;
  if (found) pos++;
  return found;
}
