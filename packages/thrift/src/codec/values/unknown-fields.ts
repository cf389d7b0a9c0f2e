/**
 * Fields that a contract does not declare are kept in `$unknown`, in the binary protocol whichever protocol they
 * arrived in, so that they can be written back in either.
 */
import { Writer } from "@pipit/codec";
import { chargeMemory, expected, fail, heavyWords, isBytes, unknownKey, withSegment } from "@pipit/codec/internal";
import { BinaryInput, BinaryOutput } from "../../protocol/binary.ts";
import type { Input } from "../../protocol/input.ts";
import type { Output } from "../../protocol/output.ts";
import { toCompact, WireType } from "../../protocol/wire-type.ts";

/** Collects the unknown fields of one struct while it is decoded. */
export class UnknownFields {
  readonly #out = new BinaryOutput(new Writer(64));

  /** Adds the field whose header `from` has just read. */
  add(from: Input): void {
    const { writer } = this.#out;
    const start = writer.pos;
    copyField(from, this.#out);
    // The binary protocol takes up to eight times the bytes of the compact one.
    chargeMemory(Math.ceil((writer.pos - start) / 8));
  }

  take(): Uint8Array {
    chargeMemory(heavyWords);
    return this.#out.writer.take();
  }

  /** Sets `$unknown` of a decoded struct, and returns the struct. */
  addTo(struct: object): object {
    return Object.assign(struct, { [unknownKey]: this.take() });
  }
}

/** Returns the value of an open union without a known field. It has no bytes if the peer set no field at all. */
export function unknownCase(fields: UnknownFields = new UnknownFields()): unknown {
  return { type: unknownKey, value: fields.take() };
}

/**
 * Returns a function that writes the next of the unknown `fields` whose ids are below `limit`, so that they keep their
 * place between the known ones. Undefined if `fields` is. `segment` is their path in error messages.
 */
export function unknownWriter(out: Output, fields: unknown, segment: string): ((limit: number) => void) | undefined {
  if (fields === undefined) return undefined;
  let from: BinaryInput | undefined;
  return (limit) => {
    try {
      from ??= isBytes(fields) ? new BinaryInput(fields, 0, fields.length) : expected("bytes", fields);
      while (from.pos < from.end) {
        const start = from.pos;
        if (!from.nextField()) fail("malformed", "unknown wire type 0");
        if (from.fieldId >= limit) return void (from.pos = start);
        copyField(from, out);
      }
    } catch (error) {
      throw withSegment(error, segment);
    }
  };
}

/** Copies the field whose header `from` has just read. */
function copyField(from: Input, out: Output): void {
  const { fieldId, fieldType } = from;
  if (fieldType === WireType.bool) return out.boolField(fieldId, from.boolField());
  out.field(fieldId, fieldType);
  copyValue(from, out, fieldType);
}

function copyValue(from: Input, out: Output, type: WireType): void {
  switch (type) {
    case WireType.bool:
      return out.bool(from.bool());
    case WireType.i8:
      return out.i8(from.i8());
    case WireType.i16:
      return out.i16(from.integer(type));
    case WireType.i32:
      return out.i32(from.integer(type));
    case WireType.i64:
      from.i64();
      return out.i64(from.low, from.high);
    case WireType.double:
      return out.double(from.double());
    case WireType.uuid:
      return out.bytes(from.bytes.subarray(from.take(16), from.pos));
    case WireType.string:
      return out.binary(from.bytes.subarray(from.take(from.length()), from.pos));
    case WireType.struct:
    case WireType.map:
    case WireType.set:
    case WireType.list:
      from.enter();
      if (type === WireType.struct) copyStruct(from, out);
      else copyItems(from, out, type === WireType.map);
      return from.leave();
    default:
      return fail("malformed", `unknown wire type ${type}`);
  }
}

function copyStruct(from: Input, out: Output): void {
  const [read, written] = [from.beginStruct(), out.beginStruct()];
  while (from.nextField()) copyField(from, out);
  from.endStruct(read);
  out.endStruct(written);
}

function copyItems(from: Input, out: Output, isMap: boolean): void {
  if (isMap) from.map();
  else from.list();
  const { keyType, itemType, count } = from;
  if (isMap) out.map(keyType, itemType, count);
  // An empty list may declare an invalid type, which the compact protocol cannot write.
  else out.list(toCompact(itemType) < 0 ? WireType.stop : itemType, count);
  for (let i = 0; i < count; i++) {
    if (isMap) copyValue(from, out, keyType);
    copyValue(from, out, itemType);
  }
}
