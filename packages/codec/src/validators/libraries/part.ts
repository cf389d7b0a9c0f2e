// Tested in packages/codec/test/parts.test.ts and test/peers/values.
import {
  type Definition,
  definitionOf,
  fieldsOf,
  innerOf,
  itemsOf,
  type Members,
  restOf,
  stagesOf,
  zodClassOf,
} from "./definitions.ts";
import type { MaybeZodSchema } from "./zod-internals.ts";

/**
 * One level of a validator's schema, in the same terms for each library. The schemas inside it are for {@link partOf}.
 * Its functions may call getters of the user, which throw before a later declaration, and may make new schemas endlessly.
 */
export interface Part {
  /** `json` stands for a part of a JSON Schema. */
  readonly library: "zod4" | "zod3" | "valibot" | "json";
  readonly schema: object;
  /** The library's own record of the part. */
  readonly definition: Members;
  /**
   * Zod 4's name for the type, such as `string`, `object`, `union`, `optional` or `lazy`. Further kinds are `instance`,
   * `preprocess`, `nullish`, `non_nullable` and `non_nullish`. A part whose input only a function knows is `custom`.
   */
  readonly kind: string;
  /**
   * Returns the schemas that describe the same input: the content of a wrapper or lazy schema, the members of a union or
   * intersection, the first stage of a pipe, or the schema that follows a preprocessor.
   */
  readonly inner: () => readonly unknown[];
  /** For a pipe: the schemas that get the value in turn. Valibot's pipe has the kind and members of the first. */
  readonly stages: readonly unknown[] | undefined;
  /** For an object: returns the schemas of its fields. */
  readonly fields: (() => Members) | undefined;
  /** For a tuple: the schemas of its fixed items. */
  readonly items: readonly unknown[] | undefined;
  /** The schema of a collection's items or values, a tuple's further items, or an object's undeclared fields. */
  readonly rest: unknown;
  /** For a map or record: the schema of its keys. */
  readonly key: unknown;
  /** Whether the part keeps, unchecked, the keys or items that it does not declare. */
  readonly isLoose: boolean;
  /** For a literal, an enum or `null`: the only values that the part accepts. */
  readonly literals: readonly unknown[] | undefined;
  /** For the kind `instance`: the class. */
  readonly instanceOf: unknown;
}

/** Zod 4's names for the kinds that Zod 3, Valibot and JSON Schema name otherwise. */
const kindsByName: Readonly<Record<string, string>> = {
  branded: "readonly",
  effects: "pipe",
  exact_optional: "optional",
  integer: "number",
  intersect: "intersection",
  non_optional: "nonoptional",
  picklist: "enum",
  undefinedable: "optional",
  variant: "union",
};

/**
 * Describes a schema, and calls no function of the user.
 *
 * @param root the result of `rootOf`, in which the references of a JSON Schema are resolved
 */
export function partOf(schema: object, root?: unknown): Part {
  const { _zod, _def } = schema as MaybeZodSchema;
  const def = definitionOf(schema);
  const library = _zod ? "zod4" : _def ? "zod3" : "~run" in schema ? "valibot" : "json";
  const instanceOf = zodClassOf(schema) ?? def["class"];
  const kind = instanceOf ? "instance" : library === "json" ? jsonKindOf(def) : kindOf(def);
  const rest = /^(?:object|tuple|array|set|map|record)$/.test(kind) ? restOf(def) : undefined;
  const isStrict = kind === "object" && isSchema(rest) && nameOf(definitionOf(rest)) === "never";
  const isListed = kind === "literal" || kind === "enum";
  function inner(): readonly unknown[] {
    if (def.in !== undefined) return [kind === "preprocess" ? def.out : def.in];
    if (isListed || kind === "custom") return [];
    if (kind === "intersection" && library === "json") return def["allOf"] as unknown[];
    const { type } = def;
    return Array.isArray(type)
      ? type.map((one: unknown) => ({ ...def, type: one }))
      : innerOf(def, root).filter(isSchema);
  }
  return {
    library,
    schema,
    definition: def,
    kind,
    inner,
    stages: stagesOf(def),
    fields: kind === "object" ? () => fieldsOf(def) ?? {} : undefined,
    items: kind === "tuple" ? itemsOf(def) : undefined,
    rest: isSchema(rest) && !isStrict ? rest : undefined,
    key: def["keyType"] ?? def["key"],
    isLoose: /loose|passthrough/.test((def["unknownKeys"] ?? def["mode"] ?? nameOf(def)) as string),
    literals: isListed ? [...(_zod?.values ?? literalsOf(def))] : kind === "null" ? [null] : undefined,
    instanceOf,
  };
}

/** The library's own name for the type of a schema. Zod 3's is in lower case, and lacks the prefix. */
export function nameOf({ typeName, type }: Definition): string {
  return typeName?.slice("Zod".length).toLowerCase() ?? (type as string);
}

function kindOf(def: Definition): string {
  const name = nameOf(def);
  // Valibot's function may choose a schema by the input.
  if (def.getter?.length) return "custom";
  const first = def.in ? definitionOf(def.in)["type"] : undefined;
  if (first === "transform" || (def["effect"] as Members | undefined)?.["type"] === "preprocess") return "preprocess";
  return /object|tuple|union|enum|pipe/.exec(name)?.[0] ?? kindsByName[name] ?? name ?? "custom";
}

function jsonKindOf(def: Definition): string {
  const { $ref, anyOf, oneOf, allOf, type, properties, prefixItems } = def;
  if ($ref) return "lazy";
  if ("const" in def || def["enum"]) return "enum";
  if (anyOf ?? oneOf ?? Array.isArray(type)) return "union";
  if (!type) return allOf ? "intersection" : "any";
  return properties ? "object" : prefixItems ? "tuple" : type === "object" ? "record" : kindOf(def);
}

function literalsOf(def: Definition): unknown[] {
  const values = def["options"] ?? def["enum"] ?? def["values"];
  return values ? Object.values(values) : [def["literal" in def ? "literal" : "const" in def ? "const" : "value"]];
}

/** Whether a member of a definition is one schema, and not a list, a name or a flag. */
export function isSchema(member: unknown): member is object {
  return Object(member) === member && !Array.isArray(member);
}
