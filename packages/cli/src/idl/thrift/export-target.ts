import type { ThriftBlock, ThriftFile, ThriftSpan, ThriftType } from "@pipit/thrift";
import { block, type Draft } from "../export.ts";
import { invalidName } from "../names.ts";
import type { NeededField } from "./exported-types.ts";

/** The state of an export to a `.thrift` file. */
export interface ExportTarget extends Draft {
  readonly file: ThriftFile;
  /** The types used by functions in the `.thrift` that the contracts lack. Export removes nothing from these types. */
  readonly usedByOthers: ReadonlySet<ThriftType>;
  /** The types in the arguments of the `.thrift` before the export. Old clients send no other types. */
  readonly sentByClients: ReadonlySet<ThriftType>;
}

/** The largest field id: ids are 16-bit signed integers. */
const maxId = 32767;

/** Thrift keywords that are not valid as identifiers in some positions. */
const keywords = new Set(
  `async binary bool byte const cpp_include cpp_type double enum exception extends false i8 i16 i32 i64 include list map
  namespace oneway optional required service set string struct throws true typedef union uuid void xsd_all xsd_attrs
  xsd_nillable xsd_optional`.split(/\s+/),
);

/**
 * Converts `user-id` to `user_id`, and the keyword `list` to `list_`; both still match the contract. The case is kept,
 * as Thrift's generators keep it. @throws Error if the result is not a valid identifier
 */
export function thriftName(name: string): string {
  const result = name.replaceAll(/\W+/g, "_");
  if (/[^\W_]/.test(result) && !/^\d/.test(result)) return keywords.has(result) ? `${result}_` : result;
  throw invalidName(name);
}

/** Yields the numbers above all `used` numbers, up to `max`. @throws Error if no number is left */
export function* numbersAfter(used: readonly number[], max: number = maxId): Generator<number, never> {
  // Spreading a long list into Math.max would overflow the stack.
  for (let next = used.reduce((largest, number) => Math.max(largest, number), 0) + 1; next <= max; next++) yield next;
  throw new Error(`No number is left for a new field or enum value: the maximum, ${max}, is in use`);
}

/** Formats new fields as `1: string id`, with ids above `used`. Only a struct's fields can be marked `optional`. */
export function fieldLines(fields: readonly NeededField[], used: readonly number[], isStruct: boolean): string[] {
  const ids = numbersAfter(used);
  return fields.map(({ name, type, isOptional }) => {
    return `${ids.next().value}: ${isOptional && isStruct ? "optional " : ""}${type} ${thriftName(name)}`;
  });
}

/** Appends members to a declaration, with the separator that its first member uses (a comma if it is empty). */
export function addMembers(
  { text, edits }: ExportTarget,
  { span, bodyEnd }: ThriftBlock,
  [first]: readonly { readonly span: ThriftSpan }[],
  members: readonly string[],
): void {
  const last = first === undefined ? "," : text.charAt(first.span.end - 1);
  const lines = separated(members, last === "," || last === ";" ? last : "");
  edits.addInside({ start: span.start, end: bodyEnd }, lines);
}

/** Formats a new declaration, with a comma after each member. */
export function newBlock(header: string, members: readonly string[], doc?: string): string {
  return block(header, separated(members, ","), doc);
}

/** Ends each line with `separator`, except comments. */
function separated(lines: readonly string[], separator: string): string[] {
  return lines.map((line) => (line.startsWith("//") ? line : line + separator));
}
