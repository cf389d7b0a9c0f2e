import { type Draft, failAt, type Reference } from "@pipit/formats/internal";
import { parseEnum } from "./parse-enum.ts";
import {
  parseFieldOptions,
  parseOptionStatement,
  parseRanges,
  parseReserved,
  type ReservedDraft,
} from "./parse-options.ts";
import type {
  ProtoEnum,
  ProtoExtension,
  ProtoField,
  ProtoFile,
  ProtoMessage,
  ProtoOneof,
  ProtoOption,
  ProtoRange,
  ProtoScalar,
} from "../model/proto.ts";
import type { ProtoReader } from "./proto-reader.ts";
import { joinNames, type Scope, type Unlinked } from "../model/unlinked.ts";

/** The nesting limit for messages, the same as protoc's. */
const maxNesting = 32;
/** The largest valid field number. */
export const maxFieldNumber: number = 2 ** 29 - 1;
const fieldNumbers: ProtoRange = { first: 1, last: maxFieldNumber };

/** The parser's state for the `{ … }` block whose fields it reads: a message, a `oneof` or an `extend`. */
export interface Block {
  readonly reader: ProtoReader;
  readonly syntax: ProtoFile["syntax"];
  readonly unlinked: Unlinked;
  readonly scope: Scope;
  readonly depth: number;
  /** The fields of the block that are parsed so far. */
  readonly fields: ProtoField[];
  readonly types: (ProtoMessage | ProtoEnum)[];
  readonly oneof?: string;
  readonly extendee?: Reference;
}

/** Whether a message or enum comes next. Since edition 2024, `export` or `local` may precede it. */
export function isTypeNext(reader: ProtoReader): boolean {
  const isModifier = /^(?:export|local)$/.test(reader.token.text);
  return /^(?:message|enum)$/.test(reader.tokenAt(isModifier ? 1 : 0).text);
}

/** Reads a message or an enum into `block.types`. */
export function parseType(block: Block): void {
  const { reader, scope, types, unlinked } = block;
  const first = reader.position;
  reader.takeOne(["export", "local"]);
  if (reader.take("enum")) types.push(parseEnum(reader, first, scope, unlinked, block.syntax));
  else {
    reader.expect("message");
    types.push(parseMessageBody(block, first, reader.name("a name for the message")));
  }
}

/** Parses the `{ … }` body of a message or group. */
function parseMessageBody(outer: Block, first: number, localName: string): ProtoMessage {
  const { reader, unlinked } = outer;
  if (outer.depth >= maxNesting) reader.fail(`messages are nested more than ${maxNesting} deep`);
  const name = joinNames(outer.scope.name, localName);
  const oneofs: ProtoOneof[] = [];
  const extensions: ProtoExtension[] = [];
  const extensionRanges: ProtoRange[] = [];
  const reserved: ReservedDraft = { numbers: [], names: [] };
  const options: ProtoOption[] = [];
  const scope: Scope = { name, options, parent: outer.scope };
  const { syntax } = outer;
  const block: Block = { reader, syntax, unlinked, scope, depth: outer.depth + 1, fields: [], types: [] };
  const headerEnd = reader.open();
  while (!reader.close()) {
    const { text } = reader.token;
    if (text === "option") options.push(parseOptionStatement(reader));
    else if (text === "reserved") parseReserved(reader, fieldNumbers, outer.syntax, reserved);
    else if (text === "extensions") extensionRanges.push(...parseRanges(reader, fieldNumbers));
    else if (text === "extend") extensions.push(...parseExtend(block));
    else if (text === "oneof") oneofs.push(parseOneof(block));
    else if (isTypeNext(reader)) parseType(block);
    else parseField(block);
  }
  const { fields, types } = block;
  const message: ProtoMessage = {
    kind: "message",
    name,
    file: reader.source.path,
    fields,
    oneofs,
    types,
    reserved,
    extensionRanges,
    extensions,
    ...reader.declaration(first, headerEnd, options),
  };
  unlinked.messages.push(message);
  return message;
}

function parseOneof(message: Block): ProtoOneof {
  const { reader } = message;
  const first = reader.position;
  reader.expect("oneof");
  const name = reader.name("a name for the oneof");
  const options: ProtoOption[] = [];
  const scope: Scope = { name: message.scope.name, options, parent: message.scope };
  const start = message.fields.length;
  const headerEnd = reader.open();
  while (!reader.close()) {
    if (reader.token.text === "option") options.push(parseOptionStatement(reader));
    else parseField({ ...message, scope, oneof: name });
  }
  return { name, fields: message.fields.slice(start), ...reader.declaration(first, headerEnd, options) };
}

/** Parses `extend Order { … }`. The message types of proto2 groups inside it are added to the enclosing block. */
export function parseExtend(block: Block): ProtoExtension[] {
  const { reader } = block;
  reader.expect("extend");
  const extendee = reader.reference("the name of a message");
  const fields: ProtoField[] = [];
  reader.open();
  while (!reader.close()) parseField({ ...block, fields, extendee });
  return fields as ProtoExtension[];
}

/** Reads a field into `block.fields`. */
function parseField(block: Block): void {
  const { reader, fields, types, scope, oneof, extendee, unlinked } = block;
  const first = reader.position;
  const label = reader.takeOne(["optional", "required", "repeated"]);
  if (label !== "") checkLabel(block, label);
  const isGroup = reader.token.text === "group" && reader.tokenAt(2).text === "=";
  if (isGroup && block.syntax !== "proto2")
    reader.fail(`only proto2 has groups: declare a message and a field of that type`);
  const map = reader.token.text === "map" && reader.tokenAt(1).text === "<" ? parseMapType(block, label) : undefined;
  let type = map?.value ?? reader.reference("a field, such as string name = 1;");
  const nameAt = reader.position;
  const name = reader.name(`a name for the field, then "=" and its number`);
  if (!reader.take("=")) reader.fail(`field ${name} needs a number, such as ${name} = ${fields.length + 1};`);
  const numberAt = reader.token.start;
  const number = reader.integer("a number for the field");
  if (number < 1 || number > maxFieldNumber || (number >= 19_000 && number < 20_000)) {
    failAt(
      reader.source,
      numberAt,
      `field ${name} cannot have the number ${number}: expected 1 to 18999, or 20000 to ${maxFieldNumber}`,
    );
  }
  const defaults: { bytes?: Uint8Array } = {};
  const options = parseFieldOptions(reader, defaults);
  let headerEnd = reader.token.end;
  if (isGroup) {
    const message = parseMessageBody(block, nameAt, name);
    types.push(message);
    type = { name: `.${message.name}`, at: type.at };
  } else {
    reader.endStatement();
    headerEnd = reader.end;
  }
  const field: Draft<ProtoField> = {
    name: isGroup ? name.toLowerCase() : name,
    jsonName: "",
    number,
    type: "bytes",
    cardinality: map !== undefined ? "map" : label === "repeated" ? "repeated" : "one",
    label,
    mapKey: map?.key,
    presence: "implicit",
    packed: false,
    isGroup,
    delimited: false,
    validatesUtf8: false,
    default: undefined,
    oneof,
    ...reader.declaration(first, headerEnd, options),
  };
  fields.push(field);
  unlinked.fields.push({ field, scope, type, defaultBytes: defaults.bytes, extendee });
}

/** Rejects the label that was just read, if the syntax or the enclosing block does not allow it. */
function checkLabel({ reader, syntax, oneof }: Block, label: Exclude<ProtoField["label"], "">): void {
  const reject = (message: string): never => failAt(reader.source, reader.end - label.length, message);
  if (oneof !== undefined) reject(`a field in a oneof cannot be ${label}`);
  if (label === "repeated" || syntax === "proto2") return;
  if (syntax !== "proto3") {
    const feature = label === "required" ? "LEGACY_REQUIRED" : "EXPLICIT";
    reject(`editions have no "${label}": write [features.field_presence = ${feature}]`);
  }
  if (label === "required") reject("proto3 has no required fields");
}

const mapKeys: ReadonlySet<string> = new Set(
  "int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string".split(" "),
);

/** Parses a map type such as `map<string, Order>`. */
function parseMapType(
  { reader, oneof, extendee }: Block,
  label: ProtoField["label"],
): { key: ProtoScalar; value: Reference } {
  if (label !== "") reader.fail(`a map cannot be ${label}`);
  if (oneof !== undefined) reader.fail("a oneof cannot contain a map: wrap the map in a message");
  if (extendee !== undefined) reader.fail("an extension cannot be a map");
  reader.position += 2;
  const key = reader.reference("a type for the map's keys");
  if (!mapKeys.has(key.name)) {
    failAt(reader.source, key.at, `map keys must be integers, bool or string, not ${key.name}`);
  }
  reader.expect(",");
  const value = reader.reference("a type for the map's values");
  reader.expect(">");
  return { key: key.name as ProtoScalar, value };
}
