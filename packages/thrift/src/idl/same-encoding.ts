import { functionsOf } from "./functions-of.ts";
import type { ThriftField, ThriftService, ThriftType, ThriftValue } from "./model.ts";

/** What a name in a `.thrift` can refer to, besides a constant. */
export type Declared = ThriftType | ThriftService;

/** A declaration's members by name, each with a text for its number and rules, and the declarations inside it. */
type Members = ReadonlyMap<string, Member>;

interface Member {
  readonly text: string;
  readonly parts: readonly Declared[];
  /** Whether a contract must have this member. */
  readonly isRequired?: boolean | undefined;
}

/**
 * Whether a contract for `meant` has the same encoding if it is matched against `used`. That has every field, enum
 * value and function of `meant`, with the same number and type, and may have more.
 */
export function encodesLike(used: Declared, meant: Declared): boolean {
  const seen = new Map<Declared, Set<Declared>>();
  // A queue instead of recursion, because structs can be recursive, and nested to any depth.
  const pairs: (readonly [Declared, Declared])[] = [[used, meant]];
  for (const [one, other] of pairs) {
    if (one === other || seen.get(one)?.has(other) === true) continue;
    seen.set(one, (seen.get(one) ?? new Set<Declared>()).add(other));
    if (kindOf(one) !== kindOf(other)) return false;
    const [has, needs] = [membersOf(one), membersOf(other)];
    for (const [name, { isRequired }] of has) if (isRequired === true && !needs.has(name)) return false;
    for (const [name, { text, parts }] of needs) {
      const found = has.get(name);
      if (found?.text !== text) return false;
      for (const [i, part] of parts.entries()) pairs.push([found.parts[i] as Declared, part]);
    }
  }
  return true;
}

/** `binary` is encoded like `string`, and an exception like a struct. */
function kindOf(declared: Declared): string {
  if (typeof declared === "string") return declared === "binary" ? "string" : declared;
  return declared.kind === "exception" ? "struct" : declared.kind;
}

function membersOf(declared: Declared): Members {
  if (typeof declared === "string") return new Map();
  if ("of" in declared) {
    const parts = declared.kind === "map" ? [declared.key, declared.of] : [declared.of];
    return new Map([["", { text: "", parts }]]);
  }
  if (declared.kind === "enum") {
    return new Map(declared.values.map(({ name, number }) => [name, { text: String(number), parts: [] }]));
  }
  if (declared.kind !== "service") return new Map(fieldMembers("", declared.fields));
  return new Map(
    functionsOf(declared).flatMap(
      ({ name, oneway, returns, arguments: fields, throws }): (readonly [string, Member])[] => {
        const parts = returns === "void" ? [] : [returns];
        const result = { text: `${oneway} ${parts.length}`, parts };
        return [[name, result], ...fieldMembers(`${name} takes `, fields), ...fieldMembers(`${name} throws `, throws)];
      },
    ),
  );
}

function fieldMembers(prefix: string, fields: readonly ThriftField[]): readonly (readonly [string, Member])[] {
  return fields.map(({ name, id, type, requiredness, default: value }) => {
    const isRequired = requiredness === "required";
    return [prefix + name, { text: `${id} ${isRequired} ${textOf(value)}`, parts: [type], isRequired }];
  });
}

function textOf(value: ThriftValue | undefined): string {
  if (typeof value !== "object") return typeof value === "string" ? JSON.stringify(value) : String(value);
  return `[${Array.from(value as Iterable<ThriftValue>, textOf).join()}]`;
}
