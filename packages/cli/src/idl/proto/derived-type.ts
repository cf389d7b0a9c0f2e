/*
 * Derives a message type from a validator's JSON Schema. Only the command line does so: a running server infers the
 * values from the `.proto`, and then validates them. So a shape is supported only if that inference gives it back.
 */
import type { FieldSchema, Schema } from "@pipit/codec";
import { isKind } from "@pipit/idl/internal";
import { jsonSchemaOf, type ValidatorSchema } from "../../messages/validator-schema.ts";

/** A validator's input, in the terms of codecs. */
export interface DerivedType {
  /** Has `any` for each part without a Protobuf type. Recursive types form cycles. */
  readonly schema: Schema;
  /** The names of the objects and enums that the module exports, or that have an `id`. */
  readonly declarations: ReadonlyMap<Schema, string>;
  /** The objects that reject undeclared keys. */
  readonly strict: ReadonlySet<Schema>;
  /** The fields whose absence the validator may accept. Unlike `optional`, this includes lists and maps. */
  readonly omissible: ReadonlySet<FieldSchema>;
  /** The parts that would not arrive intact, each with its path and an alternative. */
  readonly unsupported: readonly string[];
}

interface DeriveOptions {
  /** The export names of the module's validators. */
  readonly names?: ReadonlyMap<unknown, string>;
  /** Whether a coercion or `catch`, which accepts more types than it declares, counts as unsupported. */
  readonly isExact?: boolean;
}

/** Derives the type of a message that has no codec. `path` names it: `shop.Shop/find request`. */
export function deriveType(source: unknown, path: string, { names, isExact = false }: DeriveOptions): DerivedType {
  const unknown = (reason: string): DerivedType => {
    return {
      schema: "any",
      declarations: new Map(),
      strict: new Set(),
      omissible: new Set(),
      unsupported: [`${path}: ${reason}`],
    };
  };
  if (source === undefined) return unknown("the contract has only a TypeScript type");
  let root: ValidatorSchema | undefined;
  try {
    root = jsonSchemaOf(source, (zod, schema) => annotate(zod as Zod, schema, names));
  } catch (error) {
    return unknown(`the validator cannot describe it (${(error as Error).message}). Use a codec`);
  }
  if (root !== undefined) return new Derivation(root, path, isExact, "_zod" in Object(source));
  return unknown("the validator has no Standard JSON Schema. Use Zod 4.2 or newer, or Valibot's toStandardJsonSchema");
}

/** https://zod.dev/packages/core#internals */
interface Zod {
  readonly _zod: {
    readonly def: { readonly type: string; readonly coerce?: boolean; readonly in?: Zod };
    /** The schema of which this is a copy, as `.describe()` makes. */
    readonly parent?: Zod;
    readonly bag?: { readonly Class?: unknown };
  };
}

function annotate(zod: Zod, schema: ValidatorSchema, names: DeriveOptions["names"]): void {
  const { def, bag, parent } = zod._zod;
  const name = names?.get(zod) ?? names?.get(parent);
  if (name !== undefined) schema["x-name"] ??= name;
  if (def.type === "any" || def.type === "unknown") schema["x-any"] = true;
  if (def.coerce === true || def.type === "catch") schema["x-converts"] = true;
  if (def.in?._zod.def.type === "transform") schema["x-preprocessed"] = true;
  if (["custom", "symbol", "function"].includes(def.type)) schema.type = bag?.Class === Uint8Array ? "bytes" : def.type;
}

const leaves: Readonly<Record<string, Schema>> = {
  string: "string",
  boolean: "bool",
  number: "f64",
  integer: "int",
  date: "date",
  bytes: "bytes",
};

const alternatives: Readonly<Record<string, string>> = {
  set: "Use an array",
  map: "Use a record",
  file: "Use z.instanceof(Uint8Array)",
  undefined: "Use an empty object",
};

class Derivation implements DerivedType {
  readonly schema: Schema;
  readonly declarations = new Map<Schema, string>();
  readonly strict = new Set<Schema>();
  readonly omissible = new Set<FieldSchema>();
  readonly unsupported: string[] = [];
  readonly #root: ValidatorSchema;
  readonly #isExact: boolean;
  readonly #isZod: boolean;
  /** The objects and collections so far, keyed by the JSON Schema of their content, so that recursion ends. */
  readonly #known = new Map<object, Schema>();

  constructor(root: ValidatorSchema, path: string, isExact: boolean, isZod: boolean) {
    this.#root = root;
    this.#isExact = isExact;
    this.#isZod = isZod;
    this.schema = this.#value(root, path);
    if (!isKind(this.schema, "struct") && this.unsupported.length === 0) {
      this.#refuse(path, "a Protobuf message is an object. Wrap the value in one");
    }
  }

  #refuse(path: string, reason: string): Schema {
    this.unsupported.push(`${path}: ${reason}`);
    return "any";
  }

  /** Follows references, and separates `null` from a union. A union of string literals becomes an enum. */
  #unwrap(json: ValidatorSchema, references: readonly string[] = []): ValidatorSchema {
    const { $ref, anyOf, oneOf, ...rest } = json;
    if ($ref !== undefined) {
      const id = $ref.replace(/^#(?:\/\$defs\/)?/, "");
      const target = id === "" ? this.#root : this.#root.$defs?.[id];
      if (target === undefined || references.includes($ref)) return { type: `reference ${$ref}` };
      // Zod calls unnamed definitions `__schema0`.
      const name = /^[A-Za-z]\w*$/.test(id) && { "x-name": id };
      return { ...this.#unwrap(target, [...references, $ref]), ...rest, ...name };
    }
    const { type, ...shared } = rest;
    const branches = anyOf ?? oneOf ?? (Array.isArray(type) ? type.map((one) => ({ type: one })) : undefined);
    if (branches === undefined) return "const" in json ? { ...json, enum: [json["const"]] } : json;
    const all = branches.map((branch) => this.#unwrap(branch, references));
    const others = all.filter((branch) => branch.type !== "null");
    const nullable = all.some((branch) => branch.type === "null" || branch["nullable"] === true);
    if (others.length === 1) return { ...others[0], ...shared, nullable };
    if (!others.every((branch) => branch.enum?.every(isString))) return json;
    return { ...shared, type: "string", enum: others.flatMap((branch) => branch.enum), nullable };
  }

  /** Derives the type of a message, or of a collection's element. Neither can be absent. */
  #value(given: ValidatorSchema, path: string): Schema {
    const json = this.#unwrap(given);
    const type = this.#type(json, path);
    if (type !== "any" && (json["nullable"] === true || (json["x-optional"] === true && !("default" in json)))) {
      this.#refuse(path, "only a field can be null or absent. Wrap the value in an object");
    }
    return type;
  }

  #type(json: ValidatorSchema, path: string): Schema {
    const refuse = (reason: string): Schema => this.#refuse(path, reason);
    if (json["x-preprocessed"] === true) return refuse("a preprocessor's input has no type. Use a typed transform");
    if (json["x-converts"] === true && this.#isExact) return refuse("a coercion or catch accepts several types");
    if (json.allOf !== undefined && json.type === undefined) return refuse("an intersection. Merge its objects");
    if (json.prefixItems !== undefined) return refuse("a tuple would arrive as an object. Use an object");
    if (json.enum?.every(isString)) return this.#named({ type: "enumeration", of: [...new Set(json.enum)] }, json);
    const { type } = json;
    if (Array.isArray(type) || (json.anyOf ?? json.oneOf) !== undefined || (json.enum && type === undefined)) {
      return refuse("a union has no Protobuf type. Use an object with an optional field for each case");
    }
    if (json["x-opaque"] === "a literal that JSON lacks") return refuse("a bigint or undefined literal. Use its type");
    if (type === undefined) {
      // Zod 4.2 does not let us annotate a date or bigint of which the message also has a copy.
      const isUndescribed = this.#isZod && json["x-any"] !== true;
      return isUndescribed ? refuse("Zod does not describe its type. Use a typed schema, and Zod 4.3 or newer") : "any";
    }
    if (type === "bigint") return json.format === "uint64" ? "u64" : "i64";
    if (type === "array") return this.#collection("array", json.items, path);
    if (type === "object") {
      return json.properties === undefined
        ? this.#collection("record", json.additionalProperties, path)
        : this.#struct(json, json.properties, path);
    }
    return leaves[type] ?? refuse(`"${type}" has no Protobuf type. ${alternatives[type] ?? "Use an object or string"}`);
  }

  #collection(type: "array" | "record", element: ValidatorSchema | boolean | undefined, path: string): Schema {
    if (typeof element !== "object") return { type, of: "any" };
    const known = this.#known.get(element);
    if (known !== undefined) return known;
    // The element is a placeholder until it is derived.
    const collection: { type: typeof type; of: Schema } = { type, of: "string" };
    this.#known.set(element, collection);
    const of = this.#value(element, `${path}[]`);
    const reason = "Protobuf cannot nest lists and maps. Wrap the inner one in an object";
    collection.of = isRepeated(of) ? this.#refuse(`${path}[]`, reason) : of;
    return collection;
  }

  #struct(json: ValidatorSchema, properties: Record<string, ValidatorSchema>, path: string): Schema {
    const known = this.#known.get(properties);
    if (known !== undefined) return known;
    const { description, additionalProperties, patternProperties, required = [] } = json;
    const fields: FieldSchema[] = [];
    const struct: Schema = { type: "struct", fields, ...(isString(description) && { doc: description }) };
    this.#known.set(properties, struct);
    if (additionalProperties === false) this.strict.add(struct);
    if (additionalProperties || patternProperties !== undefined) {
      this.#refuse(path, "a loose object would lose its undeclared keys. Declare them, or put them in a record");
    }
    for (const [name, field] of Object.entries(properties)) {
      const isRequired = required.includes(name);
      const derived = this.#field(name, this.#unwrap(field), isRequired, `${path}.${name}`);
      if (!isRequired || derived.of === "any") this.omissible.add(derived);
      fields.push(derived);
    }
    return this.#named(struct, json);
  }

  #field(name: string, json: ValidatorSchema, isRequired: boolean, path: string): FieldSchema {
    if (!/^[a-z][A-Za-z\d]*$/.test(name)) {
      this.#refuse(path, "keys arrive in camelCase. Rename the key, or use checked(struct(…), schema)");
    }
    const of = this.#type(json, path);
    const isNullable = json["nullable"] === true;
    if (isRepeated(of)) {
      const isEmptyByDefault = ["[]", "{}"].includes(JSON.stringify(json["default"]));
      if (isNullable || !(isRequired || isEmptyByDefault)) {
        this.#refuse(
          path,
          "an absent list or map would arrive empty. Give it an empty default, or wrap it in an object",
        );
      }
      return { name, of };
    }
    if (isNullable && of !== "any" && json["default"] !== null) {
      this.#refuse(path, "null would arrive as absent. Use .nullable().default(null), or .optional()");
    }
    return { name, of, ...(!isRequired && { optional: true }) };
  }

  #named(schema: Schema, { "x-name": name }: ValidatorSchema): Schema {
    if (isString(name)) this.declarations.set(schema, name);
    return schema;
  }
}

/** Whether a type is exported as `repeated` or `map`. A record of any values is a `google.protobuf.Struct`. */
function isRepeated(schema: Schema): boolean {
  return isKind(schema, "array") || (isKind(schema, "record") && schema.of !== "any");
}

function isString(value: unknown): value is string {
  return typeof value === "string";
}
