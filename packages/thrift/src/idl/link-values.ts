import { getOrInsert } from "@pipit/core/internal";
import { failAt, lastPart } from "@pipit/formats/internal";
import { describeType } from "./describe-type.ts";
import type { ThriftEnum, ThriftStruct, ThriftType, ThriftValue } from "./model.ts";
import type { Scope } from "./scope.ts";
import type { Literal, Unlinked } from "./unlinked.ts";

/** The limit on the total number of values in constants and defaults, with references to constants expanded. */
const maxValues = 100_000;

/** The limit on the length of a chain of references between constants. */
const maxConstants = 64;

/** Evaluates the literals of constants and defaults according to their types. */
export class ValueLinker {
  #valuesLeft = maxValues;
  /** The constants that are being evaluated, to detect cycles. */
  readonly #open = new Set<Unlinked["constants"][number]>();
  /** The fields of structs and the values of enums, by name. */
  readonly #members = new Map<ThriftStruct | ThriftEnum, ReadonlyMap<string, { readonly name: string }>>();

  /** Evaluates a literal as a value of `type`. @throws SyntaxError for a value that is invalid for the type */
  valueOf(scope: Scope, literal: Literal, type: ThriftType): ThriftValue {
    const { source } = scope.parsed;
    if (--this.#valuesLeft < 0) failAt(source, literal.at, `constants expand to more than ${maxValues} values`);
    if (literal.kind === "name") return this.#named(scope, literal, type);
    const value = typeof type === "string" ? scalarOf(literal, type) : this.#compositeOf(scope, literal, type);
    if (value === undefined) failAt(source, literal.at, `this value is not a valid ${describeType(type)}`);
    return value;
  }

  #compositeOf(scope: Scope, literal: Literal, type: Exclude<ThriftType, string>): ThriftValue | undefined {
    switch (type.kind) {
      case "list":
      case "set":
        if (isEmptyContainer(literal)) return [];
        return literal.kind === "list" ? literal.items.map((item) => this.valueOf(scope, item, type.of)) : undefined;
      case "map":
        if (isEmptyContainer(literal)) return new Map();
        if (literal.kind !== "map") return undefined;
        return new Map(
          literal.entries.map(([key, value]) => {
            return [this.valueOf(scope, key, type.key), this.valueOf(scope, value, type.of)];
          }),
        );
      case "enum": {
        const number = literal.kind === "number" ? Number(literal.text) : undefined;
        return type.values.find((one) => one.number === number)?.number;
      }
      default:
        return literal.kind === "map" ? this.#structOf(scope, literal.entries, type) : undefined;
    }
  }

  #structOf(scope: Scope, entries: readonly (readonly [Literal, Literal])[], type: ThriftStruct): ThriftValue {
    return new Map(
      entries.map(([key, value]) => {
        const field = key.kind === "text" ? this.#member(type, key.text) : undefined;
        if (field === undefined)
          failAt(scope.parsed.source, key.at, `the constant sets a field that ${type.name} does not have`);
        return [field.name, this.valueOf(scope, value, field.type)];
      }),
    );
  }

  /** Resolves the name of a constant or enum value: `RED`, `Color.RED`, `shared.Color.RED`. */
  #named(scope: Scope, { text, at }: { readonly text: string; readonly at: number }, type: ThriftType): ThriftValue {
    const { source } = scope.parsed;
    for (const [owner, name] of scope.candidates(text)) {
      const constant = owner.constants.get(name);
      if (constant !== undefined) return this.#constant(scope, at, owner, constant, type);
      const [enumName = "", valueName = ""] = name.split(".", 2);
      const declared = owner.types.get(enumName);
      const value = declared?.kind === "enum" ? this.#member(declared, valueName) : undefined;
      if (value === undefined) continue;
      const converted =
        type === declared ? value.number : scalarOf({ kind: "number", text: String(value.number), at }, type);
      return converted ?? failAt(source, at, `${text} is not a valid ${describeType(type)}`);
    }
    // For an enum value, Thrift's compiler looks only at the last component of the name.
    const value = typeof type === "object" && type.kind === "enum" ? this.#member(type, lastPart(text)) : undefined;
    return value?.number ?? scope.unknown({ name: text, at }, "constant");
  }

  #constant(
    scope: Scope,
    at: number,
    owner: Scope,
    constant: Unlinked["constants"][number],
    type: ThriftType,
  ): ThriftValue {
    const { source } = scope.parsed;
    const { name } = constant.constant;
    if (this.#open.has(constant)) failAt(source, at, `the constant ${name} refers to itself`);
    if (this.#open.size === maxConstants) failAt(source, at, `constants are nested more than ${maxConstants} deep`);
    this.#open.add(constant);
    const value = this.valueOf(owner, constant.value, type);
    this.#open.delete(constant);
    return value;
  }

  #member<T extends ThriftStruct | ThriftEnum>(type: T, name: string): MemberOf<T> | undefined {
    const all: readonly { readonly name: string }[] = type.kind === "enum" ? type.values : type.fields;
    const members = getOrInsert(this.#members, type, () => new Map(all.map((one) => [one.name, one])));
    return members.get(name) as MemberOf<T> | undefined;
  }
}

type MemberOf<T> = T extends ThriftEnum ? ThriftEnum["values"][number] : ThriftStruct["fields"][number];

/** Whether a literal is `[]` or `{}`. Thrift accepts either for any empty container. */
function isEmptyContainer(literal: Literal): boolean {
  return literal.kind === "list" ? literal.items.length === 0 : literal.kind === "map" && literal.entries.length === 0;
}

/** Converts a literal to a base type. Undefined if it is invalid for the type. */
function scalarOf(literal: Literal, type: ThriftType): ThriftValue | undefined {
  if (literal.kind === "text") {
    if (type === "string") return literal.text;
    if (type === "binary") return new TextEncoder().encode(literal.text);
    return type === "uuid" ? uuid.exec(literal.text)?.[0].toLowerCase() : undefined;
  }
  if (literal.kind !== "number") return undefined;
  if (type === "double") return Number(literal.text);
  const whole = parseInteger(literal.text);
  if (whole === undefined || BigInt.asIntN(64, whole) !== whole) return undefined;
  if (type === "bool") return whole !== 0n;
  if (type === "i64") return whole;
  // There is no range check: some languages truncate larger values, and others keep them.
  return type === "i8" || type === "i16" || type === "i32" ? Number(whole) : undefined;
}

/** Matches a UUID, with or without braces. */
const uuid = /(?<=^\{)[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}(?=\}$)|^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;

function parseInteger(text: string): bigint | undefined {
  const [, sign, digits] = /^([-+]?)(0[xX][\da-fA-F]+|\d+)$/.exec(text) ?? [];
  if (digits === undefined) return undefined;
  return sign === "-" ? -BigInt(digits) : BigInt(digits);
}
