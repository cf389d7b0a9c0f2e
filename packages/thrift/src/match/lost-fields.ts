import type { Schema, StandardSchemaV1 } from "@pipit/codec";
import { fieldsNotIn, warnOnce } from "@pipit/codec/internal";

/**
 * Warns once of the fields of a validator that Thrift never sends. A validator's messages are encoded with a schema that is
 * inferred from the `.thrift`, which has only the file's fields, in camelCase.
 *
 * @param path names the message in the warning, such as `shop.Users/update request`
 */
export function warnOfLostFields(validator: StandardSchemaV1, inferred: Schema, path: string): void {
  let lost: readonly string[];
  try {
    lost = fieldsNotIn(inferred, validator);
  } catch {
    // A validator that does not reveal its fields can still validate.
    return;
  }
  if (lost.length === 0) return;
  warnOnce(
    `${path}: Thrift never sends ${lost.join(", ")}, which the schema declares. ` +
      "The .thrift file must have each field, and the schema must spell it in camelCase",
  );
}
