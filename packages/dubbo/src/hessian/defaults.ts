// The defaults of fields in Hessian. Tested in packages/dubbo/src/hessian/values.test.ts.
import type { FieldSchema } from "@pipit/codec";
import { isNullAbsent, type TypeGraph } from "@pipit/codec/internal";
import { type SentDefaults, ValueEncoder } from "./encode-value.ts";
import { HessianWriter } from "./hessian-writer.ts";

/**
 * Selects the defaults of a handwritten contract that are sent for omitted fields, since Java does not know them. The
 * zero of an `implicit` field means the same as no value, and is left out.
 *
 * @param sendsComputed whether to include the defaults that are functions
 */
export function sentDefaults(graph: TypeGraph, sendsComputed: boolean): SentDefaults {
  return new Map(
    [...graph.defaults].filter(([field, makeDefault]) => {
      if (field.implicit === true) return false;
      return makeDefault.isConstant ? canEncode(graph, field, makeDefault()) : sendsComputed;
    }),
  );
}

/** A default need not be a value of its type: `Infinity` for a `u32` is sent as Java's `null`. */
function canEncode(graph: TypeGraph, field: FieldSchema, value: unknown): boolean {
  try {
    new ValueEncoder(new HessianWriter(), graph, false, new Map()).write(field.of, value);
    return true;
  } catch {
    return false;
  }
}

/**
 * Checks that `null` has one meaning in each field of a handwritten contract. Stored values and peers can have `null`
 * for an omitted field, so it cannot be told from Java's `null`.
 *
 * @throws TypeError for a nullable or `any` field whose default is not `null`
 */
export function assertNullIsUnambiguous({ defaults }: TypeGraph): void {
  for (const [field, makeDefault] of defaults) {
    if (isNullAbsent(field) || (makeDefault.isConstant && makeDefault() === null)) continue;
    const [kind, step] =
      field.of === "any"
        ? ["of type any", "Declare a type without null, such as record(any)"]
        : ["nullable", "Remove nullable"];
    throw new TypeError(
      `The field "${field.name}" is ${kind} and has a default, but Hessian cannot tell its null from an omitted value. ` +
        `${step}, so that null reads as the default, or remove the default, and apply it in your code. A generated type needs a service with the idl of its module`,
    );
  }
}
