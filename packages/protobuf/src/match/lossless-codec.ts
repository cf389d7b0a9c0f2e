/** The lossless mapping from Protobuf types to contract types: what `pipit generate` prints, built at run time. */
import {
  any,
  type AnyCodec,
  array,
  bool,
  bytes,
  type Codec,
  f32,
  f64,
  i32,
  implicit,
  int,
  int64,
  int64String,
  map,
  message,
  openEnumeration,
  optional,
  record,
  type Schema,
  string,
  timestamp,
  u32,
  uint,
  uint64,
  union,
} from "@pipit/codec";
import { lastPart, readableChoices, readableNames } from "@pipit/formats/internal";
import { identifierOf } from "../proto/model/options.ts";
import type { ProtoEnum, ProtoField, ProtoMessage, ProtoScalar, ProtoType } from "../proto/model/proto.ts";
import { type InferredMember, inferredLeaves, inferredMembers, inferredTypes } from "./inferred-schema.ts";

/** How 64-bit integers are decoded. */
export type Int64Form = "bigint" | "number" | "string";

const integers = { i32, int, int64, int64String, u32, uint, uint64 };
const leaves: Readonly<Record<string, AnyCodec>> = { any, bool, bytes, f32, f64, string, ...integers };

/** The name of a scalar's codec. Without `form`, 64-bit integers are bigints, or strings if `[jstype = JS_STRING]`. */
export function losslessLeaf(type: ProtoScalar, field?: ProtoField, form?: Int64Form): string {
  if (!type.endsWith("64")) return inferredLeaves[type];
  const isText = form ? form === "string" : identifierOf(field?.options ?? [], "jstype") === "JS_STRING";
  return isText ? "int64String" : `${/^[is]/.test(type) ? "" : "u"}int${form === "number" ? "" : "64"}`;
}

/**
 * Returns a function that creates the codec of a message. Types that several messages use share one codec.
 *
 * @param options.idl the embedded `.proto` that declares the messages
 * @param options.appliesDefaults whether an absent field decodes to its `[default = …]`, as in generated modules
 */
export function losslessCodecs(
  options: {
    readonly int64?: Int64Form | undefined;
    readonly idl?: object | undefined;
    readonly appliesDefaults?: boolean;
  } = {},
): (type: ProtoMessage) => Codec<unknown> {
  const codecs = new Map<ProtoType, AnyCodec>();
  const codecOf = (type: ProtoType, field?: ProtoField): AnyCodec => {
    if (typeof type === "string") return leaves[losslessLeaf(type, field, options.int64)] as AnyCodec;
    if (!codecs.has(type)) codecs.set(type, type.kind === "enum" ? enumOf(type) : messageOf(type));
    return codecs.get(type) as AnyCodec;
  };
  const messageOf = (type: ProtoMessage): AnyCodec => {
    const { name } = type;
    if (name === "google.protobuf.Timestamp") return timestamp;
    const wellKnown = name === "google.protobuf.Duration" ? undefined : inferredTypes.get(name);
    if (wellKnown === "int" || wellKnown === "uint") return codecOf(`${wellKnown}64`);
    if (wellKnown !== undefined) return wellKnownOf(wellKnown);
    const fields = {};
    for (const member of inferredMembers(type, readableNames)) {
      // A getter, because the message may contain itself.
      Object.defineProperty(fields, member.name, { enumerable: true, get: () => memberOf(member) });
    }
    return message(fields, { name: lastPart(name), idl: options.idl && [options.idl, name] });
  };
  const memberOf = ({ field, cases, isOptional }: InferredMember): unknown => {
    const codec = cases === undefined ? fieldOf(field) : unionOf(cases);
    const absent = options.appliesDefaults && isOptional && !cases ? decodedDefaultOf(field, options.int64) : undefined;
    if (absent !== undefined) return optional(codec, { default: absent });
    if (isOptional) return optional(codec);
    return field.presence === "required" ? codec : implicit(codec);
  };
  const unionOf = (cases: readonly ProtoField[]): AnyCodec => {
    const tags = readableNames(cases);
    return union(Object.fromEntries(cases.map((one, i) => [tags[i] as string, codecOf(one.type, one)])));
  };
  const fieldOf = (field: ProtoField): AnyCodec => {
    const { cardinality, mapKey } = field;
    const of = codecOf(field.type, field);
    if (mapKey === undefined) return cardinality === "one" ? of : array(of);
    return mapKey === "string" ? record(of) : map(codecOf(mapKey), of);
  };
  return (type) => codecOf(type) as Codec<unknown>;
}

/** The decoded value of a field's `[default = …]`. Undefined if it has none, or if a `number` cannot hold it. */
function decodedDefaultOf(field: ProtoField, form: Int64Form | undefined): unknown {
  const { type, default: value } = field;
  if (value === undefined) return undefined;
  if (typeof type === "object") {
    return readableChoices(type as ProtoEnum)[(type as ProtoEnum).values.findIndex(({ number }) => number === value)];
  }
  if (typeof value !== "bigint") return value;
  if (form === "number") return Number.isSafeInteger(Number(value)) ? Number(value) : undefined;
  return losslessLeaf(type, field, form) === "int64String" ? String(value) : value;
}

function enumOf(type: ProtoEnum): AnyCodec {
  const names = readableChoices(type);
  return openEnumeration(Object.fromEntries(type.values.map(({ number }, i) => [names[i] as string, number])));
}

/** The codec of a well-known type that is represented by its only field, such as `StringValue` or `Struct`. */
function wellKnownOf(schema: Schema): AnyCodec {
  if (typeof schema === "string") return leaves[schema] as AnyCodec;
  return (schema.type === "record" ? record : array)(wellKnownOf((schema as { readonly of: Schema }).of));
}
