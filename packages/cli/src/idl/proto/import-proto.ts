import type { Schema } from "@pipit/codec";
import { choicesOf, inferredNames, lastPart, propertyName } from "@pipit/idl/internal";
import type { Proto, ProtoField, ProtoFile, ProtoMessage, ProtoMethod, ProtoScalar, ProtoType } from "@pipit/protobuf";
import { inferredLeaves, type InferredMember, inferredMembers, inferredTypes } from "@pipit/protobuf/internal";
import { commented, type SourceText } from "../../text/source-text.ts";
import {
  choiceOf,
  ContractWriter,
  type ImportOptions,
  literalOf,
  methodName,
  type TypeModel,
  zeroOf,
} from "../contract-writer.ts";
import { type DeclaredType, kindOf, partsOf } from "./proto-model.ts";

type Writer = ContractWriter<DeclaredType>;

/**
 * Returns the source of a TypeScript module with the services and types of a `.proto` file.
 *
 * @param fileName for the header comment
 * @throws Error if the file declares no services or types
 */
export function importProto({ files }: Proto, fileName: string, options: ImportOptions): string {
  const { services, types } = files[0] as ProtoFile;
  if (services.length + types.length === 0) throw new Error(`${fileName} declares no services or messages`);
  const allTypes = files.flatMap((file) => file.types);
  const writer = new ContractWriter(model, allTypes, options);
  // Services are written last, but reserve their names first.
  const constants = services.map(({ name }) => {
    const local = lastPart(name);
    return writer.constant([types.some((type) => lastPart(type.name) === local) ? `${local}Service` : local]);
  });
  for (const type of types) codecOf(writer, type);
  const contracts = services.map((service, i) => {
    const members = service.methods.map((method) => methodOf(writer, method));
    return writer.service(constants[i] as string, service.name, commentOf(service), members);
  });
  return writer.module(fileName, contracts);
}

const model: TypeModel<DeclaredType> = {
  constantNames,
  commentOf,
  partsOf,
  hasDefaults: (type) => type.kind === "message" && type.fields.some((field) => defaultOf(field) !== undefined),
  define(writer, type) {
    if (type.kind === "enum") return writer.enumeration(type, commentOf);
    const members = inferredMembers(type).map((member) => memberOf(writer, type, member));
    return writer.object("struct", members);
  },
};

function methodOf(writer: Writer, method: ProtoMethod): SourceText {
  const args = [codecOf(writer, method.request), codecOf(writer, method.response)];
  if (method.idempotency !== "none") args.push(`{ idempotency: "${method.idempotency}" }`);
  const call = writer.method(propertyName(kindOf(method)), args);
  return writer.member(methodName(method.name), commentOf(method), () => call);
}

/** Returns the TypeScript source that refers to a Protobuf type's codec. Declares the codec on first use. */
function codecOf(writer: Writer, type: ProtoType): string {
  if (typeof type === "string") return writer.import(inferredLeaves[type]);
  const wellKnown = inferredTypes.get(type.name);
  if (wellKnown !== undefined) return wellKnownCodec(writer, wellKnown);
  if (type.name === "google.protobuf.Empty") return writer.call("struct", "{}");
  return writer.reference(type, type.kind === "message");
}

function wellKnownCodec(writer: Writer, schema: Schema): string {
  if (typeof schema === "string") return writer.import(schema);
  return writer.call(schema.type, wellKnownCodec(writer, (schema as { readonly of: Schema }).of));
}

function memberOf(writer: Writer, message: ProtoMessage, member: InferredMember): SourceText {
  const { name, field, cases, isOptional } = member;
  const isZero = writer.options.optional && !isOptional && field.presence === "implicit";
  const absent = isZero ? zeroValueOf(field) : isOptional && cases === undefined ? defaultOf(field) : undefined;
  const declared = cases === undefined ? field : message.oneofs.find((oneof) => oneof.name === field.oneof);
  const isDuration = typeof field.type === "object" && field.type.name === "google.protobuf.Duration";
  const unit = isDuration && cases === undefined ? "In milliseconds." : "";
  return writer.member(name, commentOf({ doc: "", deprecated: false, ...declared }, unit), () =>
    writer.optional(cases === undefined ? fieldCodec(writer, field) : oneofCodec(writer, cases), isOptional, absent),
  );
}

function fieldCodec(writer: Writer, { type, cardinality, mapKey }: ProtoField): string {
  const of = codecOf(writer, type);
  if (cardinality !== "map") return cardinality === "one" ? of : writer.call("array", of);
  if (mapKey === "string") return writer.call("record", of);
  return writer.call("map", codecOf(writer, mapKey as ProtoScalar), of);
}

function oneofCodec(writer: Writer, cases: readonly ProtoField[]): SourceText {
  const tags = inferredNames(cases);
  const members = cases.map((field, i) => commented(commentOf(field), `${tags[i]}: ${codecOf(writer, field.type)}`));
  return writer.object("union", members);
}

/** Returns candidate names for a type's TypeScript constant: `Line`, then `OrderLine`, for `Order.Line`. */
function constantNames({ name }: DeclaredType): readonly string[] {
  const parts = name
    .split(".")
    .map((part) => part.replaceAll(/(?:^|_)+([a-z0-9])/g, (_, first: string) => first.toUpperCase()));
  return parts.map((_, i) => parts.slice(-1 - i).join(""));
}

function commentOf({ doc, deprecated }: { readonly doc: string; readonly deprecated: boolean }, more = ""): string {
  return [doc, more, deprecated ? "@deprecated" : ""].filter((part) => part !== "").join("\n");
}

/** Returns the TypeScript source of the zero value that an absent field with implicit presence decodes to. */
function zeroValueOf({ cardinality, mapKey, type }: ProtoField): string {
  if (cardinality === "map") return zeroOf(mapKey === "string" ? "record" : "map");
  if (cardinality === "repeated") return zeroOf("array");
  if (typeof type === "object") return type.kind === "enum" ? JSON.stringify(choicesOf(type)[0]) : "undefined";
  return zeroOf(inferredLeaves[type]);
}

/** Returns the TypeScript source of a field's default. Undefined if it has none, or the codec cannot hold it. */
function defaultOf({ type, default: value }: ProtoField): string | undefined {
  if (value === undefined) return undefined;
  if (value instanceof Uint8Array) return `() => ${literalOf(value)}`;
  if (typeof type === "object") return type.kind === "enum" ? choiceOf(type, value) : undefined;
  return typeof value === "bigint" && /^[iu]64$/.test(inferredLeaves[type]) ? `${value}n` : literalOf(value);
}
