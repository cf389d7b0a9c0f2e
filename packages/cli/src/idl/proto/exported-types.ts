/**
 * Which messages and enums a `.proto` needs for the types of contracts. A type of a contract that travels already keeps its message, whatever
 * that is called; others are found or made by name.
 */
import type { FieldSchema, LeafType, Schema } from "@pipit/codec";
import { type TypedArrayName, type TypeGraph, typeGraphOf } from "@pipit/codec/internal";
import { findByName, lastPart, nameKey, typedArrayItems } from "@pipit/idl/internal";
import type { Proto, ProtoEnum, ProtoField, ProtoMessage, ProtoOneof, ProtoType } from "@pipit/protobuf";
import { pascalCase, singular } from "../names.ts";

/** A message that contracts need. */
export interface NeededMessage {
  readonly kind: "message";
  /** As it is referred to in its file: `Order.Line`. */
  readonly name: string;
  /** The message in the file, if there is one. */
  readonly existing: ProtoMessage | undefined;
  readonly doc: string | undefined;
  /** Names that no new field may have. */
  readonly reservedNames: Set<string>;
  /** What all types that use the message have, without repetitions. */
  readonly members: NeededMember[];
}

export type NeededMember = NeededField | NeededOneof;

export interface NeededField {
  readonly kind: "field";
  /** In the contract. */
  readonly name: string;
  readonly existing: ProtoField | undefined;
  /** `string`, `repeated Line`, `map<string, Line>` */
  readonly type: string;
  /** Whether it is neither a list nor a map. */
  readonly isSingle: boolean;
  /** Whether it is single and no message, so that only `optional` tells its absence. */
  readonly isPlain: boolean;
  /** What the contract has for an absent value. */
  readonly absent: "undefined" | "null" | "refused";
}

export interface NeededOneof {
  readonly kind: "oneof";
  readonly name: string;
  readonly existing: ProtoOneof | undefined;
  readonly cases: readonly {
    readonly name: string;
    readonly type: string;
    readonly existing: ProtoField | undefined;
  }[];
}

/** An enum that contracts need. */
export interface NeededEnum {
  readonly kind: "enum";
  readonly name: string;
  readonly existing: ProtoEnum | undefined;
  readonly choices: Set<string>;
  readonly fallback: string | undefined;
}

const leafTypes: Readonly<Record<LeafType, string>> = {
  bool: "bool",
  string: "string",
  bytes: "bytes",
  uuid: "string",
  f32: "float",
  f64: "double",
  u8: "uint32",
  u16: "uint32",
  u32: "uint32",
  uint: "uint64",
  u64: "uint64",
  i8: "int32",
  i16: "int32",
  i32: "int32",
  int: "int64",
  i64: "int64",
  date: "google.protobuf.Timestamp",
  any: "google.protobuf.Value",
};

/** Types that a map's key can have. */
const keyTypes = /^(?:string|bool|u?int(?:32|64))$/;

/** Collects what the types of contracts need. */
export class ExportedTypes {
  /** By name, each before those that it uses. */
  readonly needed: Map<string, NeededMessage | NeededEnum> = new Map();
  readonly #proto: Proto;
  readonly #package: string;
  /** Names of exported constants, by the declaration of their type. */
  readonly #constants: ReadonlyMap<unknown, string>;
  /** The name for each declaration. An enum that is a whole request has a message, too. */
  readonly #names = { message: new Map<unknown, string>(), enum: new Map<unknown, string>() };
  /** The types of entries, by the declaration of their map. */
  readonly #entries = new Map<unknown, Schema>();
  readonly #taken: Set<string>;
  /** Messages and enums of the file that others in it use. Only types that are called like them can be meant. */
  readonly #used: ReadonlySet<string>;
  #graph: TypeGraph = { schema: "any", defaults: new Map(), declarations: new Map() };
  /** The pairs of type and message that were visited, as types may contain themselves. */
  readonly #visited = new Map<Schema, Set<string>>();

  /** @param taken names of other declarations in the package, such as services */
  constructor(proto: Proto, packageName: string, constants: ReadonlyMap<unknown, string>, taken: Iterable<string>) {
    this.#proto = proto;
    this.#package = packageName;
    this.#constants = constants;
    this.#taken = new Set(taken);
    const fields = [...proto.types.values()].flatMap((type) => (type.kind === "message" ? type.fields : []));
    const methods = [...proto.services.values()].flatMap((service) => service.methods);
    const used = [...fields.map((field) => field.type), ...methods.flatMap((one) => [one.request, one.response])];
    this.#used = new Set(used.map((type) => this.#nameOf(type)));
  }

  /**
   * The message for a request or reply.
   *
   * @param wanted its name, if neither the type nor the file has one for it
   */
  messageOf(source: unknown, wanted: string, existing?: ProtoMessage): string {
    const graph = typeGraphOf(source);
    if (graph === undefined) {
      if (existing !== undefined) return this.#localName(existing);
      throw new Error(`${wanted} has no codec: write this message by hand, and the method that has it`);
    }
    this.#graph = graph;
    return this.#message(graph.schema, wanted, existing, this.#constants.get(source));
  }

  /** The message for a declared error, which is called like it. */
  errorOf(source: unknown, name: string): string {
    const existing = this.#find(name, "message");
    return this.messageOf(source, name, existing);
  }

  /** What stands in the file for one value of a type. */
  #type(schema: Schema, wanted: string, existing: ProtoType | undefined): string {
    const isMessage = typeof existing === "object" && existing.kind === "message";
    if (typeof schema === "string") return existing === undefined ? leafTypes[schema] : this.#nameOf(existing);
    if (schema.type === "enumeration") {
      if (existing === undefined || (typeof existing === "object" && existing.kind === "enum")) {
        return this.#enum(schema, wanted, existing);
      }
    } else if (schema.type === "typedArray" && schema.of === "Uint8Array") return "bytes";
    else if (existing === undefined && schema.type === "record" && schema.of === "any") return "google.protobuf.Struct";
    else if (existing === undefined || isMessage) return this.#message(schema, wanted, existing);
    // The types do not fit, which the match with the written file reports.
    return this.#nameOf(existing);
  }

  #message(schema: Schema, wanted: string, given: ProtoMessage | undefined, constant?: string): string {
    const name = given === undefined ? this.#name("message", schema, wanted, constant) : this.#localName(given);
    // Protobuf's own messages never change.
    if (name.startsWith("google.protobuf.")) return name;
    const existing = given ?? this.#find(name, "message");
    const doc = typeof schema === "object" && schema.type === "struct" ? schema.doc : undefined;
    const known = this.needed.get(name);
    const reservedNames = new Set(existing?.reserved.names);
    const message: NeededMessage =
      known?.kind === "message" ? known : { kind: "message", name, existing, doc, reservedNames, members: [] };
    this.needed.set(name, message);
    const visited = this.#visited.get(schema) ?? new Set();
    if (visited.has(name)) return name;
    this.#visited.set(schema, visited.add(name));
    const fields = membersOf(schema, existing);
    for (const field of fields) {
      const member = this.#member(field, message, fields);
      if (!message.members.some((one) => nameKey(one.name) === nameKey(member.name))) message.members.push(member);
    }
    return name;
  }

  #member(member: FieldSchema, message: NeededMessage, all: readonly FieldSchema[]): NeededMember {
    const { name, of: given, aliases, optional } = member;
    const { fields = [], oneofs = [] } = message.existing ?? {};
    const [existing] = findByName([...fields.filter(({ oneof }) => oneof === undefined), ...oneofs], name, aliases);
    const isNullable = typeof given === "object" && given.type === "nullable";
    const of = isNullable ? given.of : given;
    const oneof = existing !== undefined && "fields" in existing ? existing : undefined;
    const parent = pascalCase(lastPart(message.name));
    const isOneof = oneof !== undefined || (existing === undefined && !hasTakenTags(member, message, all));
    if (typeof of === "object" && of.type === "union" && isOneof) {
      const cases = of.of.map(({ tag, of: payload }) => {
        const [own] = findByName(oneof?.fields ?? [], tag);
        return { name: tag, type: this.#type(payload, `${parent}${pascalCase(tag)}`, own?.type), existing: own };
      });
      return { kind: "oneof", name, existing: oneof, cases };
    }
    const field = existing as ProtoField | undefined;
    const type = this.#fieldType(of, parent, name, field);
    const isSingle = !/^(?:repeated |map<)/.test(type);
    const isMessage = this.needed.get(type)?.kind === "message" || type.startsWith("google.protobuf.");
    const absent = isNullable ? "null" : optional === true ? "undefined" : "refused";
    return { kind: "field", name, existing: field, type, isSingle, isPlain: isSingle && !isMessage, absent };
  }

  /** The type of a field, with `repeated` or `map`. */
  #fieldType(of: Schema, parent: string, name: string, field: ProtoField | undefined): string {
    const one = `${parent}${pascalCase(singular(name))}`;
    if (typeof of === "object" && field?.cardinality !== "one") {
      if (of.type === "array" || of.type === "set") return `repeated ${this.#type(of.of, one, field?.type)}`;
      if (of.type === "record" && (of.of !== "any" || field !== undefined))
        return `map<string, ${this.#type(of.of, one, field?.type)}>`;
      if (of.type === "typedArray" && of.of !== "Uint8Array")
        return `repeated ${leafTypes[typedArrayItems[of.of as TypedArrayName]]}`;
      if (of.type === "map") {
        const key = typeof of.key === "string" ? leafTypes[of.key] : "";
        if (field === undefined ? keyTypes.test(key) : field.cardinality === "map") {
          return `map<${key}, ${this.#type(of.of, one, field?.type)}>`;
        }
        // Other keys than numbers, bool and text need a message for each entry.
        const entry = this.#entryOf(of);
        return `repeated ${this.#type(entry, `${one}Entry`, field?.type)}`;
      }
    }
    return this.#type(of, `${parent}${pascalCase(name)}`, field?.type);
  }

  /** The type of an entry of a map. */
  #entryOf(map: Extract<Schema, { readonly type: "map" }>): Schema {
    const declaration = this.#graph.declarations.get(map);
    const fields = [
      { name: "key", of: map.key },
      { name: "value", of: map.of },
    ];
    const entry = this.#entries.get(declaration) ?? { type: "struct", fields };
    this.#entries.set(declaration, entry);
    return entry;
  }

  #enum(
    schema: Extract<Schema, { readonly type: "enumeration" }>,
    wanted: string,
    given: ProtoEnum | undefined,
  ): string {
    const name = given === undefined ? this.#name("enum", schema, wanted) : this.#localName(given);
    const existing = given ?? this.#find(name, "enum");
    const known = this.needed.get(name);
    const { fallback } = schema;
    const type: NeededEnum =
      known?.kind === "enum" ? known : { kind: "enum", name, existing, choices: new Set(), fallback };
    for (const choice of schema.of) type.choices.add(choice);
    this.needed.set(name, type);
    return name;
  }

  /** The name for a type that has no place in the file yet: that of the constant, the type's own, or `wanted`. */
  #name(kind: "message" | "enum", schema: Schema, wanted: string, constant?: string): string {
    // Types such as `string` are no declaration, and have a new message each time.
    const declaration = this.#graph.declarations.get(schema) ?? (typeof schema === "string" ? {} : schema);
    const known = this.#names[kind].get(declaration);
    if (known !== undefined) return known;
    const own = typeof schema === "object" && schema.type === "struct" ? schema.name : undefined;
    const isWrapper = kind === "message" && typeof schema === "object" && schema.type === "enumeration";
    const given = isWrapper ? undefined : (constant ?? this.#constants.get(declaration) ?? own);
    const base = pascalCase(lastPart(given ?? wanted));
    const isFree = (one: string): boolean => !this.#taken.has(one) && (given !== undefined || !this.#used.has(one));
    let name = base;
    for (let count = 2; !isFree(name); count++) name = `${base}${count}`;
    this.#taken.add(name);
    this.#names[kind].set(declaration, name);
    return name;
  }

  #find<K extends ProtoMessage["kind"] | ProtoEnum["kind"]>(
    name: string,
    kind: K,
  ): Extract<ProtoMessage | ProtoEnum, { readonly kind: K }> | undefined {
    const type = this.#proto.types.get(this.#package === "" ? name : `${this.#package}.${name}`);
    return type?.kind === kind ? (type as Extract<ProtoMessage | ProtoEnum, { readonly kind: K }>) : undefined;
  }

  #nameOf(type: ProtoType): string {
    return typeof type === "string" ? type : this.#localName(type);
  }

  #localName({ name }: ProtoMessage | ProtoEnum): string {
    const prefix = `${this.#package}.`;
    return name.startsWith(prefix) ? name.slice(prefix.length) : name;
  }
}

/**
 * Whether a case of a union is called like another member. The fields of a oneof are those of the message around it, so such a union needs a
 * message of its own.
 */
function hasTakenTags(
  union: FieldSchema,
  { existing, reservedNames }: NeededMessage,
  all: readonly FieldSchema[],
): boolean {
  const others = all.filter((field) => field !== union).flatMap((field) => [field.name, ...tagsOf(field)]);
  const inFile = existing?.fields.map(({ name }) => name) ?? [];
  const taken = new Set([...others, ...inFile, ...reservedNames].map(nameKey));
  return tagsOf(union).some((tag) => taken.has(nameKey(tag)));
}

/** The cases of a field that is a union. */
function tagsOf({ of }: FieldSchema): readonly string[] {
  const type = typeof of === "object" && of.type === "nullable" ? of.of : of;
  return typeof type === "object" && type.type === "union" ? type.of.map(({ tag }) => tag) : [];
}

/** The members of the message for a type. What is no struct has one, whose name is free. */
function membersOf(schema: Schema, existing: ProtoMessage | undefined): readonly FieldSchema[] {
  if (typeof schema === "object") {
    if (schema.type === "struct") return schema.fields;
    if (schema.type === "tuple") return schema.of.map((of, i) => ({ name: `item${i + 1}`, of }));
    if (schema.type === "union") {
      const name = schema.of.some(({ tag }) => nameKey(tag) === "value") ? "choice" : "value";
      return [{ name: existing?.oneofs[0]?.name ?? name, of: schema }];
    }
  }
  const isList = typeof schema === "object" && /^(?:array|set|map|record|typedArray)$/.test(schema.type);
  return [{ name: existing?.fields[0]?.name ?? (isList ? "values" : "value"), of: schema }];
}
