import { type Draft, failAt, type Reference } from "@pipit/formats/internal";
import { checkEnum, checkMessage } from "./check-declarations.ts";
import { checkNames } from "./declared-names.ts";
import { defaultOf } from "./default-value.ts";
import { type Features, featureOf } from "./features.ts";
import { camelCase } from "../model/names.ts";
import { identifierOf, optionOf } from "../model/options.ts";
import {
  type Proto,
  type ProtoExtension,
  type ProtoField,
  type ProtoMessage,
  type ProtoOption,
  protoScalars,
  type ProtoService,
  type ProtoType,
} from "../model/proto.ts";
import { Symbols } from "./symbols.ts";
import type { ParsedFile, Scope, UnlinkedField } from "../model/unlinked.ts";

/**
 * Resolves type names to declarations, and applies the defaults of the syntax and of edition features.
 *
 * @param files keyed by import path, the main file first
 * @throws SyntaxError for an unknown name, and for duplicate numbers or names
 */
export function link(files: ReadonlyMap<string, ParsedFile>): Proto {
  checkNames(files.values());
  const symbols = new Symbols(files);
  const services = new Map<string, ProtoService>();
  for (const parsed of files.values()) {
    for (const { type, scope } of parsed.enums) {
      type.closed = featureOf("enum_type", parsed, type, scope) === "CLOSED";
      checkEnum(parsed.source, type);
    }
  }
  for (const parsed of files.values()) {
    for (const unlinked of parsed.fields) linkField(symbols, parsed, unlinked);
    for (const message of parsed.messages) checkMessage(parsed.source, message, parsed.file.syntax);
    const rule = "request and response types must be messages";
    for (const { method, scope, request, response } of parsed.methods) {
      method.request = findMessage(symbols, parsed, scope, request, rule);
      method.response = findMessage(symbols, parsed, scope, response, rule);
    }
    for (const service of parsed.file.services) services.set(service.name, service);
  }
  return { files: [...files.values()].map(({ file }) => file), types: symbols.types, services };
}

function linkField(symbols: Symbols, parsed: ParsedFile, unlinked: UnlinkedField): void {
  const { field, scope, type, extendee } = unlinked;
  const feature = <F extends keyof Features>(name: F): Features[F] => featureOf(name, parsed, field, scope);
  field.type = protoScalars.find((name) => name === type.name) ?? symbols.find(parsed, scope, type);
  const isMessage = typeof field.type === "object" && field.type.kind === "message";
  const isList = field.cardinality === "repeated";
  const jsonName = optionOf(field.options, "json_name");
  field.jsonName = typeof jsonName === "string" ? jsonName : camelCase(field.name);
  field.presence = presenceOf(unlinked, isMessage, feature("field_presence"));
  field.packed = isList && isPackable(field.type) && isPacked(field.options, feature("repeated_field_encoding"));
  field.delimited =
    field.isGroup || (isMessage && field.cardinality !== "map" && feature("message_encoding") === "DELIMITED");
  const isText = field.type === "string" || field.mapKey === "string";
  field.validatesUtf8 = isText && feature("utf8_validation") === "VERIFY";
  field.default = defaultOf(parsed.source, unlinked);
  checkField(parsed, field);
  if (extendee === undefined) return;
  const extended = findMessage(symbols, parsed, scope, extendee, "only messages can be extended");
  (field as Draft<ProtoExtension>).extendee = extended.name;
  if (field.label === "required")
    failAt(parsed.source, field.span.start, `the extension ${field.name} cannot be required`);
  if (!extended.extensionRanges.some(({ first, last }) => first <= field.number && field.number <= last)) {
    failAt(parsed.source, field.span.start, `${extended.name} does not declare ${field.number} as an extension number`);
  }
}

/** Rejects options and enum types that the field's type or the file's syntax does not allow. */
function checkField({ source, file }: ParsedFile, field: ProtoField): void {
  const { name, type, cardinality, span } = field;
  const reject = (message: string): never => failAt(source, span.start, `${name} ${message}`);
  const isPackedList = cardinality === "repeated" && isPackable(type);
  if (!isPackedList && identifierOf(field.options, "packed") === "true")
    reject("cannot be packed: only repeated numeric, bool and enum fields can");
  const closed = typeof type === "object" && type.kind === "enum" && type.closed ? type : undefined;
  if (file.syntax === "proto3") {
    if (field.default !== undefined) reject("cannot have a default: proto3 has no explicit defaults");
    if (closed !== undefined) {
      reject(`cannot be ${closed.name}: proto3 cannot use a closed (proto2) enum, which drops unknown numbers`);
    }
  }
  if (closed === undefined) return;
  if (cardinality === "one" && field.presence === "implicit") {
    reject(`cannot be ${closed.name}: a field with implicit presence needs an open enum`);
  }
  if (cardinality === "map" && closed.values[0]?.number !== 0) {
    reject(`cannot be a map with values of ${closed.name}: the first value of that enum must be 0`);
  }
}

function presenceOf(
  { field, extendee }: UnlinkedField,
  isMessage: boolean,
  presence: Features["field_presence"],
): ProtoField["presence"] {
  if (field.cardinality !== "one") return "implicit";
  const { label } = field;
  if (label === "required" || presence === "LEGACY_REQUIRED") return "required";
  const hasPresence = isMessage || label === "optional" || field.oneof !== undefined || extendee !== undefined;
  return hasPresence || presence === "EXPLICIT" ? "explicit" : "implicit";
}

/** Whether a repeated field of this type can be packed: numbers, enums and bool. */
function isPackable(type: ProtoType): boolean {
  return typeof type === "string" ? type !== "string" && type !== "bytes" : type.kind === "enum";
}

function isPacked(options: readonly ProtoOption[], encoding: Features["repeated_field_encoding"]): boolean {
  const option = identifierOf(options, "packed");
  return option === undefined ? encoding === "PACKED" : option === "true";
}

function findMessage(
  symbols: Symbols,
  parsed: ParsedFile,
  scope: Scope,
  reference: Reference,
  rule: string,
): ProtoMessage {
  const type = symbols.find(parsed, scope, reference);
  if (type.kind === "message") return type;
  failAt(parsed.source, reference.at, `${rule}, but ${type.name} is an enum`);
}
