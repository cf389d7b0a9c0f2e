/** The rules for a validator, whose messages are encoded with a schema that is inferred from the IDL file. */
// Tested in test/integration/validation/idl-fields.test.ts.
import { isTemporal, type MissingField, type ValidatorInput } from "@pipit/codec/internal";
import { findByName } from "./names.ts";
import { isKind } from "./schemas.ts";

/** The end of a call for which a contract is matched. */
export type Side = "client" | "server";

/** What a validator describes: a request at one end of a call, or any other message, such as a reply. */
export type ValidatorUse = `${Side} request` | "message";

/** Says why the IDL would never carry a field of a validator, and what to change. */
export function explainMissing({ name, owner }: MissingField): string {
  if (owner.type === "union") return "the file has a oneof or union here, whose value is { type, value }";
  const subject = owner.name ?? "the function";
  const [other] = findByName(owner.fields, name);
  if (other !== undefined) return `the schema must spell this field of ${subject} "${other.name}"`;
  const hasCase = (cases: readonly { readonly tag: string }[]): boolean =>
    findByName(
      cases.map(({ tag }) => ({ name: tag })),
      name,
    ).length > 0;
  const oneof = owner.fields.find(({ of }) => isKind(of, "union") && hasCase(of.of));
  if (oneof !== undefined)
    return `${subject} has this field in ${oneof.name}: declare ${oneof.name} as { type, value }`;
  return `${subject} has no field of this name. Add it to the file, or remove it from the schema`;
}

/** Whether a validator gives an absent field the same result as `value`. */
export function defaultsTo({ makeDefault, alternatives }: ValidatorInput, value: unknown): boolean {
  if (alternatives !== undefined)
    return alternatives.every((one) => one.presence !== "optional" || defaultsTo(one, value));
  if (makeDefault === undefined) return false;
  const made = makeDefault();
  // Valibot's default may be asynchronous. Nobody awaits it here, so its rejection would end the process.
  if (made instanceof Promise) made.catch(() => undefined);
  return !(made instanceof Promise) && isSameValue(made, value);
}

/** Whether a validator's fallback gives both an absent field and `null` the same result as `value`. */
export function fallsBackTo(input: ValidatorInput | undefined, value: () => unknown): boolean {
  if (input?.makeFallback === undefined || input.acceptsNull === true) return false;
  try {
    return defaultsTo({ ...input, makeDefault: input.makeFallback }, value());
  } catch {
    // A fallback may throw, to replace the validator's error.
    return false;
  }
}

/** Whether two values of one field's type are equal at every level. */
export function isSameValue(a: unknown, b: unknown): boolean {
  if (isNumeric(a) && isNumeric(b)) return String(a) === String(b);
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return a === b;
  const [left, right] = [contentsOf(a), contentsOf(b)];
  return left.length === right.length && left.every((part, i) => isSameValue(part, right[i]));
}

function isNumeric(value: unknown): value is number | bigint {
  return typeof value === "number" || typeof value === "bigint";
}

/** The items of a collection, the text of a date or time, or the entries of an object in the order of their keys. */
function contentsOf(value: object): readonly unknown[] {
  if (Symbol.iterator in value) return [...(value as Iterable<unknown>)];
  if (value instanceof Date || isTemporal(value)) return [value.toJSON()];
  return Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Formats the value that an absent field decodes to. */
export function describeAbsent(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value !== "object" || value === null) return String(value);
  return contentsOf(value).length === 0 ? "an empty value" : "the file's default";
}
