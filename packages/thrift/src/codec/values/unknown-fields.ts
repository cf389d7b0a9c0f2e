/**
 * Fields that a contract does not declare are kept in `$unknown`, in the binary protocol whichever protocol they
 * arrived in, so that they can be written back in either.
 */
import { Writer } from "@pipit/codec";
import {
  chargeMemory,
  expected,
  fail,
  failDeclaredField,
  heavyWords,
  isBytes,
  unknownKey,
  withSegment,
  withUnknown,
} from "@pipit/codec/internal";
import type { StructPlan } from "../../match/plan.ts";
import { BinaryInput, BinaryOutput } from "../../protocol/binary.ts";
import type { Input } from "../../protocol/input.ts";
import type { Output } from "../../protocol/output.ts";
import { planForWireType } from "../../protocol/wire-type.ts";
import { byId } from "./members.ts";

/** Collects the unknown fields of one struct while it is decoded. */
export class UnknownFields {
  readonly #out = new BinaryOutput(new Writer(64));

  /** Adds the field whose header `from` has just read. */
  add(from: Input): void {
    const { writer } = this.#out;
    const start = writer.pos;
    from.skipField(this.#out);
    // The binary protocol takes up to eight times the bytes of the compact one.
    chargeMemory(Math.ceil((writer.pos - start) / 8));
  }

  take(): Uint8Array {
    chargeMemory(heavyWords);
    return this.#out.writer.take();
  }

  /** Sets `$unknown` of a decoded struct, and returns the struct. */
  addTo(struct: object): object {
    return withUnknown(struct, this.take());
  }
}

/** Returns the value of an open union without a known field. It has no bytes if the peer set no field at all. */
export function unknownCase(fields: UnknownFields = new UnknownFields()): unknown {
  return { type: unknownKey, value: fields.take() };
}

/**
 * Returns a function that writes the next of the unknown `fields` whose ids are below `limit`, so that they keep their
 * place between the known ones. Undefined if `fields` is. `segment` is their path in error messages. The function
 * throws for a field that a decoder of `plan` would read.
 */
export function unknownWriter(
  out: Output,
  plan: StructPlan,
  fields: unknown,
  segment: string,
): ((limit: number) => void) | undefined {
  if (fields === undefined) return undefined;
  let from: BinaryInput | undefined;
  return (limit) => {
    try {
      from ??= isBytes(fields) ? new BinaryInput(fields, 0, fields.length) : expected("bytes", fields);
      while (from.pos < from.end) {
        const start = from.pos;
        if (!from.nextField()) fail("malformed", "unknown wire type 0");
        if (from.fieldId >= limit) {
          from.pos = start; // Leave this field for the next call.
          return;
        }
        const declared = byId(plan).get(from.fieldId)?.member;
        if (declared !== undefined && planForWireType(declared.value, from.fieldType)) failDeclaredField(from.fieldId);
        from.skipField(out);
      }
    } catch (error) {
      throw withSegment(error, segment);
    }
  };
}
