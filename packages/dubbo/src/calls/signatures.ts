import type { EmbeddedIdl, Method } from "@pipit/core";
import { describeValue, streamsOutput } from "@pipit/core/internal";

/**
 * The Java signature of a contract's method: its parameter types, such as `["int", "java.lang.String"]`, or the full
 * signature if the name differs in Java, such as `"findUser(int, java.lang.String)"`.
 */
export type Overload = string | readonly string[];

/** The name and parameter types of a Java method. */
export interface Signature {
  readonly name: string;
  /** The parameter type names. Undefined if the name alone identifies the method. */
  readonly types: readonly string[] | undefined;
}

/** Maps contract methods to Java signatures and back. */
export class Signatures {
  readonly #overloads: ReadonlyMap<string, Signature>;

  /** Parses Java signatures, keyed by the contract's `method` or `service/method`. @throws TypeError if malformed */
  constructor(overloads: Readonly<Record<string, Overload>> = {}) {
    this.#overloads = new Map(Object.entries(overloads).map(([key, overload]) => [key, parse(key, overload)]));
  }

  of(method: Method): Signature {
    const { service, name } = method;
    const given = this.#overloads.get(`${service}/${name}`) ?? this.#overloads.get(name);
    return given ?? embeddedIn(method)?.get(name) ?? { name, types: undefined };
  }

  /** Whether the option `overloads` has the method's signature. */
  isGiven({ service, name }: Method): boolean {
    return this.#overloads.has(`${service}/${name}`) || this.#overloads.has(name);
  }

  /** Whether the option `overloads` or the generated contract gives the method these parameter types. */
  accepts(method: Method, types: readonly string[]): boolean {
    if (areSame(this.of(method).types, types)) return true;
    // Java may name the observer of a stream of replies among the types.
    const isOwn = (type: string): boolean => type !== streamObserver || !streamsOutput(method);
    const matches = (known: Signature | undefined): boolean =>
      areSame(known?.types?.filter(isOwn), types.filter(isOwn));
    return matches(this.of(method)) || matches(embeddedIn(method)?.get(method.name));
  }

  /** Lists a server's methods that may match a Java method, best first. `types` is undefined if not known. */
  find(lookup: Lookup, service: string, name: string, types: readonly string[] | undefined): readonly Method[] {
    const found: string[] = [];
    const embedded = embeddedIn(lookUpJavaName(lookup, service, name));
    for (const [key, signature] of embedded === undefined ? this.#overloads : [...this.#overloads, ...embedded]) {
      const isHere = !key.includes("/") || key.startsWith(`${service}/`);
      if (!isHere || signature.name !== name) continue;
      if (types === undefined || areSame(signature.types, types)) found.push(key.slice(key.indexOf("/") + 1));
    }
    const listed = found.map((one) => lookup(service, one)).filter((method) => method !== undefined);
    const named = lookup(service, name);
    // A method that has another name in Java is no overload of those that have this one.
    return named === undefined || (listed.length > 0 && this.of(named).name !== name) ? listed : [...listed, named];
  }
}

const streamObserver = "org.apache.dubbo.common.stream.StreamObserver";

function areSame(known: readonly string[] | undefined, types: readonly string[]): boolean {
  return known?.length === types.length && known.every((type, i) => type === types[i]);
}

/** Finds a server's method by its name in the contract. */
export type Lookup = (service: string, name: string) => Method | undefined;

/** Finds the method that has a Java name. `pipit generate` appends `_` to the names that contracts reserve. */
export function lookUpJavaName(lookup: Lookup, service: string, name: string): Method | undefined {
  return lookup(service, name) ?? lookup(service, `${name}_`);
}

/** Whether a method was generated from Java classes. */
export function isGenerated(method: { readonly idl?: EmbeddedIdl | undefined } | undefined): boolean {
  return method?.idl?.format === "java";
}

const embeddedSignatures = new WeakMap<Method, ReadonlyMap<string, Signature>>();

/** Returns the generated signatures of a method and its overloads, by their names in the contract. */
function embeddedIn(method: Method | undefined): ReadonlyMap<string, Signature> | undefined {
  if (method === undefined || !isGenerated(method)) return undefined;
  let known = embeddedSignatures.get(method);
  if (known === undefined) {
    const texts = Object.entries(JSON.parse(method.idl?.files[method.service] ?? "{}") as Record<string, string>);
    const all = new Map(texts.map(([key, text]) => [key, split(key, text)]));
    known = new Map([...all].filter(([, { name }]) => name === all.get(method.name)?.name));
    embeddedSignatures.set(method, known);
  }
  return known;
}

function parse(key: string, overload: Overload): Signature {
  const signature = split(key, overload);
  for (const type of signature.types ?? []) if (!isTypeName(type)) throw wrongType(key, type);
  return signature;
}

/** Whether `type` is a Java primitive or a fully qualified class name, optionally followed by `[]`. */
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
  const [, name, types] = /^\s*([^\s()]+)\s*\(([^()]*)\)\s*$/.exec(String(overload)) ?? [];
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

/** Dubbo's generic method: `$invoke(String name, String[] types, Object[] arguments)`. */
export const genericMethod = "$invoke";
export const genericTypes: readonly string[] = ["java.lang.String", "java.lang.String[]", "java.lang.Object[]"];
/** The JVM descriptor of the parameters of Dubbo's generic `$invoke` method, which most calls from Pipit use. */
export const genericDescriptor = "Ljava/lang/String;[Ljava/lang/String;[Ljava/lang/Object;";

/** Formats type names as a JVM descriptor; the inverse of {@link typesOfDescriptor}. */
export function descriptorOf(types: readonly string[]): string {
  return types
    .map((type) => {
      const [name = ""] = type.split("[", 1);
      const letter = Object.keys(primitives).find((one) => primitives[one] === name);
      return "[".repeat(type.split("[]").length - 1) + (letter ?? `L${name.replaceAll(".", "/")};`);
    })
    .join("");
}

/** Parses a JVM descriptor: `I[J` gives `int` and `long[]`. Skips malformed parts. */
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
