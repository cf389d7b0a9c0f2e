/** Judges what a validator does with the zero value of a field, which Protobuf omits unless the field has presence. */
import { choicesOf } from "@pipit/formats/internal";
import type { ProtoField } from "@pipit/protobuf";
import type { InputShape } from "./validator-shapes.ts";

type Zero = string | 0 | false;

/** The value that a validator gets for an absent scalar or enum field without presence. Empty bytes are `""`. */
export function zeroOf({ type }: ProtoField): Zero {
  if (typeof type === "object") return type.kind === "enum" ? (choicesOf(type)[0] as string) : "";
  if (type === "bool") return false;
  return type === "string" || type === "bytes" ? "" : 0;
}

/** Whether an absent value gives the same result as `zero`. */
export function defaultsToZero(shape: InputShape, zero: Zero): boolean {
  // The default of a bigint is a decimal string.
  return shape["default"] === (shape.type === "bigint" ? String(zero) : zero) && shape["x-skips-transform"] !== true;
}

/** The string formats that exclude `""`, and that libraries may describe without a pattern. */
const nonEmptyFormats = /^(?:email|uri|uuid|jwt|date|time|date-time|duration|hostname|ipv4|ipv6)$/;

/** Whether the validator certainly rejects `zero`. Refinements are invisible, so they count as accepting it. */
export function rejectsZero(shape: InputShape, zero: Zero): boolean {
  if (shape["x-catches"] === true) return false;
  if (shape.cases !== undefined) return shape.cases.every((one) => rejectsZero(one, zero));
  if (shape.enum !== undefined) return !shape.enum.includes(zero);
  if (shape.allOf?.some((part) => rejectsZero(part, zero))) return true;
  // A missing keyword gives NaN, for which each comparison is false.
  const limit = (keyword: string): number => Number(shape[keyword]);
  if (zero === 0) {
    return (
      limit("minimum") > 0 || limit("exclusiveMinimum") >= 0 || limit("maximum") < 0 || limit("exclusiveMaximum") <= 0
    );
  }
  if (zero !== "") return false;
  return limit("minLength") > 0 || nonEmptyFormats.test(shape.format ?? "") || rejectsEmpty(shape["pattern"]);
}

function rejectsEmpty(pattern: unknown): boolean {
  try {
    return typeof pattern === "string" && !new RegExp(pattern).test("");
  } catch {
    // The pattern needs a flag, which JSON Schema does not record.
    return false;
  }
}
