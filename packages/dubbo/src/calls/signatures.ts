import type { Method } from "@pipit/core";
import { describeValue } from "@pipit/core/internal";

/**
 * The Java method for a method of a contract: the types of its parameters, such as `["int", "java.lang.String"]`, or, if it has another name in
 * Java, all of it: `"findUser(int, java.lang.String)"`.
 */
export type Overload = string | readonly string[];

/** A method as Java calls it. */
export interface Signature {
  readonly name: string;
  /** Names of the parameters' types. Undefined if the name is enough to find the method. */
  readonly types: readonly string[] | undefined;
}

/** Finds methods of Java by those of contracts, and the other way round. */
export class Signatures {
  readonly #overloads: ReadonlyMap<string, Signature>;

  /** @param overloads by the name of the method in the contract, or `service/method`. @throws TypeError for a malformed one */
  constructor(overloads: Readonly<Record<string, Overload>> = {}) {
    this.#overloads = new Map(Object.entries(overloads).map(([key, overload]) => [key, parse(key, overload)]));
  }

  of({ service, name }: Method): Signature {
    return this.#overloads.get(`${service}/${name}`) ?? this.#overloads.get(name) ?? { name, types: undefined };
  }

  /** Names in the contract that a method of Java may have, the likeliest first. `types` is undefined if the caller did not tell. */
  find(service: string, name: string, types: readonly string[] | undefined): readonly string[] {
    const found: string[] = [];
    for (const [key, signature] of this.#overloads) {
      const isHere = !key.includes("/") || key.startsWith(`${service}/`);
      if (!isHere || signature.name !== name) continue;
      if (types === undefined || signature.types?.join() === types.join()) found.push(key.slice(key.indexOf("/") + 1));
    }
    return [...found, name];
  }
}

function parse(key: string, overload: Overload): Signature {
  const signature = split(key, overload);
  for (const type of signature.types ?? []) if (!isTypeName(type)) throw wrongType(key, type);
  return signature;
}

/** `int`, or the full name of a class; arrays with `[]`. */
function isTypeName(type: unknown): boolean {
  const [, name = "", hasPackage] = /^((?:[\p{L}\d_$]+(\.))*[\p{L}\d_$]+)(?:\[\])*$/u.exec(String(type)) ?? [];
  return hasPackage !== undefined || Object.values(primitives).includes(name);
}

function wrongType(key: string, type: unknown): TypeError {
  const wanted = 'the full name of a type, without type arguments, such as "java.lang.Long" or "java.util.List"';
  return new TypeError(`dubbo({ overloads }): expected ${wanted}, for ${key}, got ${describeValue(type)}`);
}

function split(key: string, overload: Overload): Signature {
  if (Array.isArray(overload)) return { name: key.slice(key.indexOf("/") + 1), types: overload as readonly string[] };
  const [, name, types] = /^\s*([\w$]+)\s*\(([^()]*)\)\s*$/.exec(String(overload)) ?? [];
  if (name === undefined || types === undefined) {
    const wanted = 'the types of the parameters, or a method such as "findUser(int)"';
    throw new TypeError(`dubbo({ overloads }): expected ${wanted} for ${key}, got ${describeValue(overload)}`);
  }
  return { name, types: types.trim() === "" ? [] : types.split(",").map((type) => type.trim()) };
}

const primitives: Readonly<Record<string, string>> = {
  Z: "boolean",
  B: "byte",
  C: "char",
  D: "double",
  F: "float",
  I: "int",
  J: "long",
  S: "short",
  V: "void",
};

/** Dubbo's method for callers that have no classes of the service: `$invoke(String name, String[] types, Object[] arguments)`. */
export const genericMethod = "$invoke";
export const genericTypes: readonly string[] = ["java.lang.String", "java.lang.String[]", "java.lang.Object[]"];
/** The same as a descriptor, which most calls of ours have. */
export const genericDescriptor = "Ljava/lang/String;[Ljava/lang/String;[Ljava/lang/Object;";

/** The reverse of {@link typesOfDescriptor}. */
export function descriptorOf(types: readonly string[]): string {
  return types
    .map((type) => {
      const [name = ""] = type.split("[", 1);
      const letter = Object.keys(primitives).find((one) => primitives[one] === name);
      return "[".repeat(type.split("[]").length - 1) + (letter ?? `L${name.replaceAll(".", "/")};`);
    })
    .join("");
}

/** The types of a descriptor such as `ILjava/lang/String;[J`: `int`, `java.lang.String`, `long[]`. What is malformed is left out. */
export function typesOfDescriptor(descriptor: string): readonly string[] {
  if (descriptor === genericDescriptor) return genericTypes;
  const types: string[] = [];
  for (let pos = 0; pos < descriptor.length; pos++) {
    const start = pos;
    while (descriptor[pos] === "[") pos++;
    const arrays = "[]".repeat(pos - start);
    const end = descriptor[pos] === "L" ? descriptor.indexOf(";", pos) : pos;
    if (end < 0) break;
    const name = end > pos ? descriptor.slice(pos + 1, end).replaceAll("/", ".") : primitives[descriptor[pos] ?? ""];
    if (name !== undefined) types.push(name + arrays);
    pos = end;
  }
  return types;
}
