import type { FieldSchema, Schema } from "@pipit/codec";
import { typeGraphOf } from "@pipit/codec/internal";
import { fieldsOf, findValues, isKind, lastPart } from "@pipit/formats/internal";
import { type Numbered, pascalCase } from "./names.ts";

/** The schema of one kind of composite type, such as `SchemaOf<"map">`. */
export type SchemaOf<Type extends string> = Extract<Schema, { readonly type: Type }>;

/** An enum that the exported file must declare. */
export interface NeededEnum<Enum> {
  readonly kind: "enum";
  readonly name: string;
  /** The enum's current declaration in the IDL file. Undefined if the export must add it. */
  readonly existing: Enum | undefined;
  /** The values of all contract types that map to the enum. */
  readonly choices: Set<string>;
  /** The numbers of the values that have one in the contract, as those of an `openEnumeration` do. */
  readonly numbers: Map<string, number>;
  readonly fallback: string | undefined;
}

/**
 * Collects and names the declarations that an IDL file needs for the types of contracts. A type that the file already
 * uses keeps its declaration, whatever its name. Other types are matched by name, or get a new declaration.
 */
export class TypeCollector<Struct extends { readonly kind: string; readonly name: string }, Enum> {
  /** The structs, messages and enums that the IDL file must declare, by name. Each precedes the types that it uses. */
  readonly needed: Map<string, Struct | NeededEnum<Enum>> = new Map();
  /** The names that got a number, each with the wanted name that was taken: `ListRequest2` with `ListRequest`. */
  protected readonly numbered: Map<string, string> = new Map();
  readonly #constants: ReadonlyMap<unknown, string>;
  readonly #taken: Set<string>;
  /** The IDL names given to types so far, by role (message, enum, exception) and then by contract declaration. */
  readonly #names = new Map<string, Map<unknown, string>>();
  /** The IDL type names that each schema was already exported as, so that recursive types are visited only once. */
  readonly #visited = new Map<Schema, Set<string>>();
  readonly #fieldsWithDefault = new Set<FieldSchema>();
  /** What identifies each schema: a codec's declaration, or the name of a validator. No two messages share a key. */
  readonly #declarations = new Map<Schema, unknown>();

  /**
   * Creates a collector of the types that an exported IDL file must declare.
   *
   * @param constants the names under which the user's module exports its codecs
   * @param declarations other declarations, such as services, whose names no type may take
   */
  constructor(constants: ReadonlyMap<unknown, string>, declarations: readonly { readonly name: string }[]) {
    this.#constants = constants;
    this.#taken = new Set(declarations.map(({ name }) => lastPart(name)));
  }

  /** Returns the name that the user gave a type: the name of its exported constant, or else its `name` option. */
  explicitName(schema: Schema, source: unknown): string | undefined {
    const declaration = this.declarationOf(schema);
    if (typeof declaration === "string") return declaration;
    const own = isKind(schema, "struct") ? schema.name : undefined;
    return this.#constants.get(source) ?? this.#constants.get(declaration) ?? own;
  }

  /** Returns the schema of a request, response or error type. Undefined if it is not a codec. */
  protected schemaOfCodec(source: unknown): Schema | undefined {
    const graph = typeGraphOf(source);
    this.addDeclarations(graph?.declarations ?? []);
    for (const field of graph?.defaults.keys() ?? []) this.#fieldsWithDefault.add(field);
    return graph?.schema;
  }

  /** Whether a codec's field has a default. */
  protected hasDefault(field: FieldSchema): boolean {
    return this.#fieldsWithDefault.has(field);
  }

  /** Records what identifies each schema. Schemas with the same declaration or name are exported as one type. */
  protected addDeclarations(declarations: Iterable<readonly [Schema, unknown]>): void {
    for (const [schema, declaration] of declarations) this.#declarations.set(schema, declaration);
  }

  /** Returns a map key that identifies a schema's type, and is the same in every method that uses the type. */
  protected declarationOf(schema: Schema): unknown {
    // Primitives such as `string` have no declaration, so each use gets a wrapper type of its own.
    return typeof schema === "string" ? {} : (this.#declarations.get(schema) ?? schema);
  }

  /** Returns a type's unique IDL name: `wanted`, numbered if taken. Cached per `role` (message, enum, exception). */
  protected assignName(role: string, schema: Schema, wanted: string, isFree: (name: string) => boolean): string {
    const names = this.#names.get(role) ?? new Map<unknown, string>();
    const declaration = this.declarationOf(schema);
    const known = names.get(declaration);
    if (known !== undefined) return known;
    const base = pascalCase(lastPart(wanted));
    let name = base;
    for (let count = 2; this.#taken.has(name) || !isFree(name); count++) name = `${base}${count}`;
    if (name !== base) this.numbered.set(name, base);
    this.#taken.add(name);
    this.#names.set(role, names.set(declaration, name));
    return name;
  }

  /** Makes the next {@link assignName} give a type a new name, and so a declaration of its own. */
  protected forgetName(role: string, schema: Schema): void {
    this.#names.get(role)?.delete(this.declarationOf(schema));
  }

  /** Records a struct or message to export. Returns it so the caller can add fields, or undefined if it was visited. */
  protected addStruct(schema: Schema, struct: Struct): Struct | undefined {
    const { name } = struct;
    const known = this.needed.get(name);
    const merged = known === undefined || known.kind === "enum" ? struct : (known as Struct);
    this.needed.set(name, merged);
    const visited = this.#visited.get(schema) ?? new Set();
    if (visited.has(name)) return undefined;
    this.#visited.set(schema, visited.add(name));
    return merged;
  }

  /** Records an enum, or adds values to the recorded enum of that name. Returns the name. */
  protected addEnum(schema: SchemaOf<"enumeration">, name: string, existing: Enum | undefined): string {
    const { of, fallback, numbers = [] } = schema;
    const known = this.needed.get(name) as NeededEnum<Enum> | undefined;
    const type: NeededEnum<Enum> =
      known?.kind === "enum"
        ? known
        : { kind: "enum", name, existing, choices: new Set(), numbers: new Map(), fallback };
    for (const choice of of) type.choices.add(choice);
    for (const [i, number] of numbers.entries()) type.numbers.set(of[i] as string, number);
    this.needed.set(name, type);
    return name;
  }
}

/** Returns `T` for `nullable(T)`, and any other schema unchanged. */
export function nonNull(schema: Schema): Schema {
  return typeof schema === "object" && schema.type === "nullable" ? schema.of : schema;
}

/** The `doc` option of a struct. */
export function docOf(schema: Schema): string | undefined {
  return isKind(schema, "struct") ? schema.doc : undefined;
}

/** Returns the IDL fields to export for a type: a struct's or tuple's own, or else one field that wraps the value. */
export function membersOf(schema: Schema, wrapperName: string | undefined): readonly FieldSchema[] {
  const isList = typeof schema === "object" && /^(?:array|set|map|record|typedArray)$/.test(schema.type);
  return fieldsOf(schema)?.fields ?? [{ name: wrapperName ?? (isList ? "values" : "value"), of: schema }];
}

/** Compares an enum in the file with the contracts: the values that the file lacks, and those that only it has. */
export function enumChanges<Value extends Numbered>(
  { choices, numbers, fallback }: NeededEnum<unknown>,
  existing: { readonly name: string; readonly values: readonly Value[] },
): { readonly added: readonly string[]; readonly removed: readonly Value[] } {
  const valuesOf = (choice: string): readonly Value[] => [
    ...findValues(existing, choice),
    ...existing.values.filter(({ number }) => number === numbers.get(choice)),
  ];
  // Comparing numbers keeps the aliases of a value that is in use.
  const kept = new Set([...choices].flatMap(valuesOf).map(({ number }) => number));
  return {
    // A fallback needs no value in the file: it can serve for decoding only.
    added: [...choices].filter((choice) => choice !== fallback && valuesOf(choice).length === 0),
    removed: existing.values.filter(({ number }) => !kept.has(number)),
  };
}
