/**
 * Which structs and enums a `.thrift` needs for the types of contracts. A type of a contract that travels already keeps its struct, whatever that
 * is called; others are found or made by name.
 */
import type { FieldSchema, LeafType, Schema } from "@pipit/codec";
import { type TypedArrayName, type TypeGraph, typeGraphOf } from "@pipit/codec/internal";
import { findByName, nameKey, typedArrayItems } from "@pipit/idl/internal";
import type { ThriftEnum, ThriftField, ThriftFile, ThriftStruct, ThriftType } from "@pipit/thrift";
import { describeType } from "@pipit/thrift/internal";
import { pascalCase, singular } from "../names.ts";

/** A struct, union or exception that contracts need. */
export interface NeededStruct {
  readonly kind: ThriftStruct["kind"];
  readonly name: string;
  /** The one in the file, if it is there. */
  readonly existing: ThriftStruct | undefined;
  readonly doc: string | undefined;
  /** What all types that use it have, without repetitions. */
  readonly members: NeededField[];
}

/** A field that contracts need, also as an argument or an exception of a function. */
export interface NeededField {
  /** In the contract. */
  readonly name: string;
  readonly existing: ThriftField | undefined;
  /** As it is written: `list<Line>`. */
  readonly type: string;
  /** Whether the contract can do without it. */
  readonly isOptional: boolean;
}

/** An enum that contracts need. */
export interface NeededEnum {
  readonly kind: "enum";
  readonly name: string;
  readonly existing: ThriftEnum | undefined;
  readonly choices: Set<string>;
  readonly fallback: string | undefined;
}

const leafTypes: Readonly<Record<Exclude<LeafType, "any">, string>> = {
  bool: "bool",
  string: "string",
  bytes: "binary",
  uuid: "uuid",
  f32: "double",
  f64: "double",
  u8: "i16",
  u16: "i32",
  u32: "i64",
  uint: "i64",
  u64: "i64",
  i8: "i8",
  i16: "i16",
  i32: "i32",
  int: "i64",
  i64: "i64",
  date: "i64",
};

/** Collects what the types of contracts need. */
export class ExportedTypes {
  /** By name, each before those that it uses. */
  readonly needed: Map<string, NeededStruct | NeededEnum> = new Map();
  readonly #file: ThriftFile;
  /** Names of exported constants, by the declaration of their type. */
  readonly #constants: ReadonlyMap<unknown, string>;
  /** The name for each declaration. What is thrown has one of its own. */
  readonly #names = { struct: new Map<unknown, string>(), exception: new Map<unknown, string>() };
  readonly #taken: Set<string>;
  #graph: TypeGraph = { schema: "any", defaults: new Map(), declarations: new Map() };
  /** The pairs of type and struct that were visited, as types may contain themselves. */
  readonly #visited = new Map<Schema, Set<string>>();
  /** Lists and maps that are being written. */
  readonly #open = new Set<Schema>();

  /** @param taken names of new services */
  constructor(file: ThriftFile, constants: ReadonlyMap<unknown, string>, taken: Iterable<string>) {
    this.#file = file;
    this.#constants = constants;
    this.#taken = new Set([...taken, ...file.typedefs.map(({ name }) => name)]);
  }

  /**
   * The schema of a request, a reply or an error, whose parts are the next to be asked for.
   *
   * @throws Error for what is no codec
   */
  schemaOf(source: unknown, what: string): Schema {
    const graph = typeGraphOf(source);
    if (graph === undefined) throw new Error(`${what} has no codec: write its function by hand`);
    this.#graph = graph;
    return graph.schema;
  }

  /** Whether a type has a name of its own: that of a constant, or of the struct. */
  isNamed(schema: Schema, source: unknown): boolean {
    return this.#nameOf(schema, source) !== undefined;
  }

  /** The exception for a declared error. */
  exceptionOf(schema: Schema, wanted: string, source: unknown, existing: ThriftType | undefined): string {
    return this.#struct(schema, wanted, existing as ThriftStruct | undefined, "exception", source);
  }

  /**
   * A type as it stands in the file.
   *
   * @param wanted the name for a struct or enum that neither the contract nor the file names
   * @param source the codec, if the schema is the whole one
   */
  typeOf(schema: Schema, wanted: string, existing: ThriftType | undefined, source?: unknown): string {
    if (typeof schema === "string") return existing === undefined ? leafOf(schema, wanted) : this.#written(existing);
    const isStruct = typeof existing === "object" && "fields" in existing;
    if (isStruct) return this.#struct(schema, wanted, existing, existing.kind, source);
    switch (schema.type) {
      case "enumeration":
        if (existing !== undefined && (typeof existing === "string" || existing.kind !== "enum")) break;
        return this.#enum(schema, wanted, existing, source);
      case "typedArray":
        if (existing !== undefined) break;
        return schema.of === "Uint8Array"
          ? "binary"
          : `list<${leafTypes[typedArrayItems[schema.of as TypedArrayName]]}>`;
      case "array":
      case "set":
      case "record":
      case "map":
        if (typeof existing === "string" || existing?.kind === "enum") break;
        return this.#container(schema, wanted, existing, source);
      default:
        if (existing === undefined) return this.#struct(schema, wanted, undefined, kindOf(schema), source);
    }
    // The types do not fit, which the match with the written file reports.
    return this.#written(existing);
  }

  #container(
    schema: Extract<Schema, { readonly of: Schema }>,
    wanted: string,
    existing: Exclude<ThriftType, string | ThriftEnum | ThriftStruct> | undefined,
    source: unknown,
  ): string {
    // A list of itself needs a struct between, which has the list.
    if (existing === undefined && this.#open.delete(schema))
      return this.#struct(schema, wanted, undefined, "struct", source);
    this.#open.add(schema);
    const one = singular(wanted);
    const of = this.typeOf(schema.of, one, existing?.of);
    const key = schema.type === "map" ? schema.key : "string";
    const isMap = schema.type === "map" || schema.type === "record";
    const text = isMap
      ? `map<${this.typeOf(key, `${one}Key`, existing?.kind === "map" ? existing.key : undefined)}, ${of}>`
      : `${schema.type === "set" ? "set" : "list"}<${of}>`;
    this.#open.delete(schema);
    return existing === undefined ? text : this.#written(existing);
  }

  #struct(
    schema: Schema,
    wanted: string,
    given: ThriftStruct | undefined,
    kind: ThriftStruct["kind"],
    source: unknown,
  ): string {
    const name = given === undefined ? this.#name(schema, wanted, source, kind) : this.#written(given);
    const found = given ?? this.#file.types.find((type) => type.name === name);
    const existing = found?.kind === "enum" ? undefined : found;
    const doc = typeof schema === "object" && schema.type === "struct" ? schema.doc : undefined;
    const known = this.needed.get(name);
    const struct: NeededStruct =
      known !== undefined && known.kind !== "enum" ? known : { kind, name, existing, doc, members: [] };
    this.needed.set(name, struct);
    const visited = this.#visited.get(schema) ?? new Set();
    if (visited.has(name)) return name;
    this.#visited.set(schema, visited.add(name));
    for (const field of membersOf(schema, struct.kind, existing)) {
      const member = this.fieldOf(field, existing?.fields ?? [], pascalCase(struct.name.replace(/^.*\./, "")));
      if (!struct.members.some((one) => isSameField(one, member))) struct.members.push(member);
    }
    return name;
  }

  /** The field for one of a contract. `owner` is what types that have no name begin with. */
  fieldOf({ name, of, aliases, optional }: FieldSchema, fields: readonly ThriftField[], owner: string): NeededField {
    const [existing] = findByName(fields, name, aliases);
    const isNullable = typeof of === "object" && of.type === "nullable";
    const type = this.typeOf(isNullable ? of.of : of, `${owner}${pascalCase(name)}`, existing?.type);
    return { name, existing, type, isOptional: isNullable || optional === true };
  }

  #enum(
    schema: Extract<Schema, { readonly type: "enumeration" }>,
    wanted: string,
    given: ThriftEnum | undefined,
    source: unknown,
  ): string {
    const name = given === undefined ? this.#name(schema, wanted, source, "struct") : this.#written(given);
    const found = given ?? this.#file.types.find((type) => type.name === name);
    const known = this.needed.get(name);
    const existing = found?.kind === "enum" ? found : undefined;
    const { fallback } = schema;
    const type: NeededEnum =
      known?.kind === "enum" ? known : { kind: "enum", name, existing, choices: new Set(), fallback };
    for (const choice of schema.of) type.choices.add(choice);
    this.needed.set(name, type);
    return name;
  }

  /** The name for a type that has no place in the file yet: that of the constant, the type's own, or `wanted`. */
  #name(schema: Schema, wanted: string, source: unknown, kind: ThriftStruct["kind"]): string {
    const names = this.#names[kind === "exception" ? "exception" : "struct"];
    const declaration = this.#graph.declarations.get(schema) ?? (typeof schema === "string" ? {} : schema);
    const known = names.get(declaration);
    if (known !== undefined) return known;
    const given = this.#nameOf(schema, source);
    const base = pascalCase((given ?? wanted).replace(/^.*\./, ""));
    let name = base;
    for (let count = 2; !this.#isFree(name, kind, schema, given !== undefined); count++) name = `${base}${count}`;
    this.#taken.add(name);
    names.set(declaration, name);
    return name;
  }

  #nameOf(schema: Schema, source: unknown): string | undefined {
    const own = typeof schema === "object" && schema.type === "struct" ? schema.name : undefined;
    return this.#constants.get(source) ?? this.#constants.get(this.#graph.declarations.get(schema)) ?? own;
  }

  /** A type of the file is meant by its name, if it is of the same kind. */
  #isFree(name: string, kind: ThriftStruct["kind"], schema: Schema, isGiven: boolean): boolean {
    if (this.#taken.has(name)) return false;
    const existing = this.#file.types.find((type) => type.name === name);
    const isEnum = typeof schema === "object" && schema.type === "enumeration";
    return existing === undefined || (isGiven && existing.kind === (isEnum ? "enum" : kind));
  }

  /** A type of the file, with the prefix that it has there if it is from another one. */
  #written(type: ThriftType): string {
    return describeType(type, (declared) => {
      const include = this.#file.includes.find(({ file }) => file?.path === declared.file);
      return declared.file === this.#file.path || include === undefined
        ? declared.name
        : `${include.prefix}.${declared.name}`;
    });
  }
}

/** Whether two contracts have the same field, perhaps written in another way. */
function isSameField(one: NeededField, other: NeededField): boolean {
  if (one.existing !== undefined || other.existing !== undefined) return one.existing === other.existing;
  return nameKey(one.name) === nameKey(other.name);
}

function leafOf(type: LeafType, wanted: string): string {
  if (type === "any") throw new Error(`${wanted}: Thrift has no type for any`);
  return leafTypes[type];
}

function kindOf(schema: Schema): ThriftStruct["kind"] {
  return typeof schema === "object" && schema.type === "union" ? "union" : "struct";
}

/** The members of the struct for a type. What is no struct has one, which stands for it. */
function membersOf(
  schema: Schema,
  kind: ThriftStruct["kind"],
  existing: ThriftStruct | undefined,
): readonly FieldSchema[] {
  if (typeof schema === "object") {
    if (schema.type === "struct") return schema.fields;
    if (schema.type === "tuple") return schema.of.map((of, i) => ({ name: `item${i + 1}`, of }));
    if (schema.type === "union" && kind === "union") return schema.of.map(({ tag, of }) => ({ name: tag, of }));
  }
  const isList = typeof schema === "object" && /^(?:array|set|map|record|typedArray)$/.test(schema.type);
  return [{ name: existing?.fields[0]?.name ?? (isList ? "values" : "value"), of: schema }];
}
