/**
 * Keeps an absent field with a `[default = …]` absent when its decoded `message` is encoded again. Decoders record the
 * fields that they fill in, and encoders omit those that still have the default of the `.proto`.
 */
import { isBytes, isFilledDefault } from "@pipit/codec/internal";
import type { MessagePlan } from "../../match/plan.ts";

/** A field that decodes to a default if it is absent, and that has a default in the `.proto`. */
export interface DefaultedField {
  /** The index among the members of its message. */
  readonly i: number;
  readonly name: string;
  /** Whether `value`, this field of `message`, stands for an absent field. */
  readonly isUnset: (message: object, value: unknown) => boolean;
}

/** Lists the fields of a message whose absence is recorded. A `struct` has none, because it is not lossless. */
export function defaultedFieldsOf({ isStrict, members }: MessagePlan): readonly DefaultedField[] {
  if (isStrict !== true) return [];
  return members.flatMap((member, i): DefaultedField[] => {
    if (member.kind !== "field" || member.declaredDefault === undefined) return [];
    const { name, declaredDefault } = member;
    return [{ i, name, isUnset: (message, value) => isSame(value, declaredDefault) && isFilledDefault(message, name) }];
  });
}

function isSame(a: unknown, b: unknown): boolean {
  if (typeof b !== "object") return Object.is(a, b);
  return isBytes(a) && isBytes(b) && a.length === b.length && a.every((byte, i) => byte === b[i]);
}
