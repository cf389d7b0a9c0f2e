/** Converts the initial value of a Java field to the default of its codec. */
import type { Initializer } from "./initializers.ts";

/** The default of a generated field. Each message gets its own copy of an object. */
export type FieldDefault =
  string | number | bigint | boolean | { readonly source: string; readonly create: () => object };

const emptyCollections: ReadonlyMap<string, FieldDefault> = new Map([
  ["array", { source: "() => []", create: (): object => [] }],
  ["set", { source: "() => new Set()", create: () => new Set() }],
  ["map", { source: "() => new Map()", create: () => new Map() }],
  ["record", { source: "() => ({})", create: () => ({}) }],
]);

const bigNumbers: ReadonlyMap<string, string> = new Map(Object.entries({ ZERO: "0", ONE: "1", TEN: "10" }));

/**
 * Returns the default for a field's initial value; undefined if the value is unknown or the codec cannot hold it.
 *
 * @param codec the name of the field's codec, such as `i32`, `array` or `enumeration`
 * @param className the Java type of the field
 */
export function toDefault(
  value: Exclude<Initializer, null>,
  codec: string,
  className: string,
): FieldDefault | undefined {
  if (typeof value === "string") return codec === "string" ? value : undefined;
  if (typeof value === "number") {
    if (codec === "bool") return value !== 0;
    if (codec === "string") return String.fromCharCode(value);
    return /^[if]\d+$/.test(codec) ? value : undefined;
  }
  if (typeof value === "bigint") {
    if (codec === "int") return Number.isSafeInteger(Number(value)) ? Number(value) : undefined;
    return codec === "int64" ? value : codec === "int64String" ? String(value) : undefined;
  }
  if (value.kind === "empty") return emptyCollections.get(codec);
  if (value.kind === "unknown" || value.owner !== className) return undefined;
  if (codec === "enumeration") return value.name;
  if (className === "java.lang.Boolean") return value.name === "TRUE";
  const text = className.startsWith("java.math.Big") ? bigNumbers.get(value.name) : undefined;
  return text === undefined ? undefined : { source: `() => ({ value: "${text}" })`, create: () => ({ value: text }) };
}
