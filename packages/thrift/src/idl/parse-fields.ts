import { type Draft, failAt } from "@pipit/formats/internal";
import type { ThriftField } from "./model.ts";
import { parseLiteral, parseType } from "./parse-type.ts";
import type { ThriftReader } from "./thrift-reader.ts";
import { unknownType, type Unlinked } from "./unlinked.ts";

/** The constructs that contain a list of Thrift fields. `call` is the argument list of a function. */
export type FieldOwner = "struct" | "union" | "exception" | "call" | "throws";

/** Parses fields up to the closing bracket. @throws SyntaxError for duplicate names and ids */
export function parseFields(
  reader: ThriftReader,
  close: ")" | "}",
  owner: FieldOwner,
  unlinked: Unlinked,
): readonly ThriftField[] {
  const fields: ThriftField[] = [];
  const names = new Set<string>();
  const ids = new Map<number, string>();
  /** The id for the next field that declares none. */
  let nextId = -1;
  reader.until(close, () => {
    const at = reader.token.start;
    const field = parseField(reader, owner, nextId, unlinked);
    if (!field.hasId || field.id === nextId) nextId--;
    const other = ids.get(field.id);
    if (other !== undefined) failAt(reader.source, at, `${field.name} has the same field id ${field.id} as ${other}`);
    if (names.has(field.name)) failAt(reader.source, at, `duplicate field ${field.name}`);
    names.add(field.name);
    ids.set(field.id, field.name);
    fields.push(field);
  });
  return fields;
}

/** Parses a field such as `4: optional string note = "none" (deprecated)`. */
function parseField(reader: ThriftReader, owner: FieldOwner, nextId: number, unlinked: Unlinked): ThriftField {
  const first = reader.position;
  const hasId = reader.token.kind === "number";
  const id = hasId ? parseId(reader, nextId) : nextId;
  const requiredness = reader.takeOne(["required", "optional"]) || "default";
  const type = parseType(reader);
  // `&` makes the field a pointer in C++, and does not affect the encoding.
  reader.take("&");
  const name = reader.ownName("a name for the field");
  const value = reader.take("=") ? parseLiteral(reader) : undefined;
  for (const word of ["xsd_optional", "xsd_nillable"]) reader.take(word);
  const field: Draft<ThriftField> = {
    id,
    hasId,
    type: unknownType,
    requiredness:
      owner === "union" ? "optional" : isCall(owner) && requiredness === "optional" ? "default" : requiredness,
    default: undefined,
    ...reader.member(first, name),
  };
  unlinked.fields.push({ field, type, value, isThrown: owner === "throws" });
  return field;
}

/** Whether a field list is a function's arguments or `throws` clause, in which Thrift ignores `optional`. */
function isCall(owner: FieldOwner): boolean {
  return owner === "call" || owner === "throws";
}

function parseId(reader: ThriftReader, nextId: number): number {
  const { text } = reader.token;
  const id = Number(text);
  if (!Number.isInteger(id) || id > 32767 || id < -32768) reader.fail(`invalid field id ${text}: expected 1 to 32767`);
  // Thrift's compiler keeps an id below 1 only with `-allow-neg-keys`.
  if (id <= 0 && id !== nextId) {
    reader.fail(`Thrift's compiler ignores field id ${text} and assigns ${nextId}: use that id or a positive one`);
  }
  reader.position++;
  reader.expect(":");
  return id;
}
