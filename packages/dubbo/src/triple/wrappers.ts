import type { Writer } from "@pipit/codec";
import { appendBytes, fail, failTruncated, readLatin1 } from "@pipit/codec/internal";
import { writeVarint32 } from "@pipit/formats/internal";

/*
 * The Protobuf messages in which Triple wraps Java values:
 *
 * TripleRequestWrapper { 1: string serializeType, 2: repeated bytes args, 3: repeated string argTypes }
 * TripleResponseWrapper { 1: string serializeType, 2: bytes data, 3: string type }
 */

/** Encodes a string as UTF-8, so that it can be written repeatedly. */
export const encodeText = (text: string): Uint8Array => new TextEncoder().encode(text);

/** The `serializeType` value that names Hessian2 in Triple's Protobuf wrapper messages. Java also sends `hessian2`. */
const serializeType = /* @__PURE__ */ encodeText("hessian4");

/** Writes `serializeType` (Hessian2), the first Protobuf field of Triple's request and response wrapper messages. */
export function writeSerialization(out: Writer): void {
  writeTextField(out, 1, serializeType);
}

export function writeTextField(out: Writer, number: number, text: Uint8Array): void {
  writeField(out, number, () => appendBytes(out, text));
}

/** Writes a length-delimited field, whose content `write` appends. */
export function writeField(out: Writer, number: number, write: () => void): void {
  out.reserve(2);
  out.bytes[out.pos++] = (number << 3) | 2;
  const start = ++out.pos;
  write();
  const size = out.pos - start;
  // One byte was reserved for the length. A longer length shifts the content.
  let more = 0;
  for (let rest = size; rest > 0x7f; rest >>>= 7) more++;
  if (more > 0) {
    out.reserve(more);
    out.bytes.copyWithin(start + more, start, out.pos);
    out.pos += more;
  }
  writeVarint32(out.bytes, start - 1, size);
}

/** The byte range of a value within a message. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** The parsed content of the Protobuf message in which Triple wraps the Java values of a request or response. */
export interface ReadWrapper {
  /** Byte ranges of the encoded Java values: the arguments of a request, or the single value of a response. */
  readonly values: readonly Span[];
  /** The Java type names of a request's arguments, or of a response's value. */
  readonly types: readonly string[];
}

/** Parses a request or response wrapper. @throws Fault if it is malformed, or its serialization is not Hessian2 */
export function readWrapper(bytes: Uint8Array, start: number, end: number): ReadWrapper {
  const values: Span[] = [];
  const types: string[] = [];
  let pos = start;
  const varint = (): number => {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      if (pos >= end || scale > 2 ** 35) failTruncated();
      const byte = bytes[pos++] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  };
  while (pos < end) {
    const tag = varint();
    if ((tag & 7) !== 2) fail("malformed", "expected a Triple wrapper message");
    const size = varint();
    if (size > end - pos) failTruncated();
    const span = { start: pos, end: (pos += size) };
    const number = tag >> 3;
    if (number === 2) values.push(span);
    // Names of types and serializations are ASCII.
    else if (number === 3) types.push(readLatin1(bytes, span.start, span.end));
    else if (number === 1 && !readLatin1(bytes, span.start, span.end).startsWith("hessian")) {
      const name = JSON.stringify(readLatin1(bytes, span.start, Math.min(span.end, span.start + 32)));
      fail("malformed", `unsupported serialization ${name}: only hessian2 is supported`);
    }
  }
  return { values, types };
}
