/** Writes the services of a `.thrift` as contracts, as a person would have written them. */
import { choicesOf, fallbackOf, inferredNames } from "@pipit/idl/internal";
import type {
  Thrift,
  ThriftField,
  ThriftFile,
  ThriftFunction,
  ThriftService,
  ThriftStruct,
  ThriftType,
} from "@pipit/thrift";
import { functionsOf, inferredErrors, inferredLeaves, requestOf } from "@pipit/thrift/internal";
import { commented, type SourceText, surround } from "../../text/source-text.ts";
import { ContractWriter, methodName, zeroOf } from "../contract-writer.ts";
import type { ImportOptions } from "../format.ts";
import { defaultOf } from "./defaults.ts";
import { packageOfFile } from "./package.ts";

/**
 * The source of a module with contracts for the services of a file, and with all its types.
 *
 * @param name of the file, for the comment at the top
 * @throws Error for a file without services and types
 */
export function importThrift(thrift: Thrift, name: string, options: ImportOptions): string {
  return new ThriftImporter(thrift, options).module(name);
}

type DeclaredThrift = Extract<ThriftType, { readonly name: string }>;

class ThriftImporter {
  readonly #main: ThriftFile;
  readonly #options: ImportOptions;
  readonly #writer = new ContractWriter();
  /** The constants of types. While the members of one are written, what refers to it must be a getter. */
  readonly #types = new Map<DeclaredThrift, { readonly name: string; isOpen: boolean }>();
  /** Types that are inside structs. */
  readonly #inner: ReadonlySet<DeclaredThrift>;

  constructor({ files }: Thrift, options: ImportOptions) {
    this.#main = files[0] as ThriftFile;
    this.#options = options;
    this.#inner = new Set(files.flatMap(({ types }) => types.flatMap((type) => [...partsOf(type)])));
  }

  module(fileName: string): string {
    const { services, types } = this.#main;
    if (services.length === 0 && types.length === 0) throw new Error(`${fileName} has neither services nor types`);
    const names = services.map(({ name }) => {
      const constant = constantName(name);
      const isTaken = types.some((type) => constantName(type.name) === constant);
      return this.#writer.constant([isTaken ? `${constant}Service` : constant]);
    });
    for (const type of types) {
      // An enum or a union without members has no value.
      if (type.kind === "struct" || type.kind === "exception" || countOf(type) > 0)
        this.#typeOf(type, { isGetter: false });
    }
    const contracts = services.map((service, i) => this.#service(service, names[i] as string));
    return this.#writer.module(fileName, contracts);
  }

  // Services.

  #service(service: ThriftService, constant: string): string {
    const members = functionsOf(service).map((one) => {
      return commented(commentOf(one), surround(`${methodName(one.name)}: `, this.#method(one), ""));
    });
    const prefix = packageOfFile(this.#main);
    const name = prefix === "" ? service.name : `${prefix}.${service.name}`;
    return this.#writer.service(constant, name, commentOf(service), members);
  }

  #method({ arguments: fields, returns, throws, oneway }: ThriftFunction): SourceText {
    const whole = requestOf(fields);
    const request = whole === undefined ? this.#struct(fields) : this.#typeOf(whole, { isGetter: false });
    if (oneway) return { open: `${this.#import("oneway")}(`, members: [request], close: ")" };
    const reply = returns === "void" ? this.#struct([]) : this.#typeOf(returns, { isGetter: false });
    const names = inferredErrors(throws);
    const errors = throws.map(({ type }, i) => `${names[i]}: ${this.#typeOf(type, { isGetter: false })}`);
    const options = errors.length === 0 ? [] : [`{ errors: { ${errors.join(", ")} } }`];
    return { open: `${this.#import("unary")}(`, members: [request, reply, ...options], close: ")" };
  }

  // Types.

  /** The name or expression for a type, which is declared if it is not yet. `member` is the one of a struct that has it. */
  #typeOf(type: ThriftType, member: { isGetter: boolean }): string {
    if (typeof type === "string") return this.#import(inferredLeaves[type]);
    if (type.kind === "map") {
      if (type.key === "string") return `${this.#import("record")}(${this.#typeOf(type.of, member)})`;
      return `${this.#import("map")}(${this.#typeOf(type.key, member)}, ${this.#typeOf(type.of, member)})`;
    }
    if ("of" in type)
      return `${this.#import(type.kind === "list" ? "array" : "set")}(${this.#typeOf(type.of, member)})`;
    const written = this.#types.get(type);
    if (written === undefined) return this.#declare(type);
    if (written.isOpen) member.isGetter = true;
    return written.name;
  }

  #declare(type: DeclaredThrift): string {
    const written = { name: this.#writer.constant(constantNames(type)), isOpen: true };
    this.#types.set(type, written);
    const { name } = written;
    const text = type.kind === "enum" ? this.#enumeration(type) : this.#members(type);
    written.isOpen = false;
    const isStruct = type.kind === "struct" || type.kind === "exception";
    const isNamed = isStruct && this.#inner.has(type) && !this.#options.optional && !isRecursiveOrDefaulted(type);
    this.#writer.declareType({ name, comment: commentOf(type), text, isStruct, isNamed });
    return name;
  }

  #enumeration(type: Extract<ThriftType, { readonly kind: "enum" }>): SourceText {
    const choices = choicesOf(type);
    const fallback = fallbackOf(type);
    const members = type.values.map((value, i) => commented(commentOf(value), JSON.stringify(choices[i])));
    const close = fallback === undefined ? "])" : `], { fallback: ${JSON.stringify(fallback)} })`;
    return { open: `${this.#import("enumeration")}([`, members, close };
  }

  #members({ kind, fields }: ThriftStruct): SourceText {
    if (kind !== "union") return this.#struct(fields);
    const names = inferredNames(fields);
    const members = fields.map((field, i) => this.#member(names[i] as string, field, (type) => type));
    return { open: `${this.#import("union")}({`, members, close: "})" };
  }

  #struct(fields: readonly ThriftField[]): SourceText {
    const names = inferredNames(fields);
    const members = fields.map((field, i) => {
      return this.#member(names[i] as string, field, (type) => {
        const absent = defaultOf(field) ?? (this.#options.optional ? this.#zeroOf(field) : undefined);
        if (absent !== undefined) return `${this.#import("optional")}(${type}, { default: ${absent} })`;
        return field.requiredness === "optional" ? `${this.#import("optional")}(${type})` : type;
      });
    });
    return { open: `${this.#import("struct")}({`, members, close: "})" };
  }

  #member(name: string, field: ThriftField, wrap: (type: string) => string): SourceText {
    const member = { isGetter: false };
    const text = wrap(this.#typeOf(field.type, member));
    return commented(commentOf(field), member.isGetter ? `get ${name}() { return ${text}; }` : `${name}: ${text}`);
  }

  /** What others send for a field that nobody has set. */
  #zeroOf({ type, requiredness }: ThriftField): string | undefined {
    if (requiredness !== "default") return undefined;
    if (typeof type === "string") return type === "uuid" ? undefined : zeroOf(inferredLeaves[type]);
    if (type.kind === "list") return zeroOf("array");
    if (type.kind === "set") return zeroOf("set");
    return type.kind === "map" ? zeroOf(type.key === "string" ? "record" : "map") : undefined;
  }

  #import(name: string): string {
    return this.#writer.import(name);
  }
}

/** How many members a type has. */
function countOf(type: DeclaredThrift): number {
  return type.kind === "enum" ? type.values.length : type.fields.length;
}

/** The declared types of the fields of a struct, also those in lists and maps. */
function* partsOf(type: DeclaredThrift): Iterable<DeclaredThrift> {
  if (type.kind === "enum") return;
  for (const field of type.fields) yield* declaredIn(field.type);
}

function* declaredIn(type: ThriftType): Iterable<DeclaredThrift> {
  if (typeof type === "string") return;
  if ("name" in type) yield type;
  else {
    if (type.kind === "map") yield* declaredIn(type.key);
    yield* declaredIn(type.of);
  }
}

/** Whether a struct contains itself, or something with a default: what is encoded then has another type than what is decoded. */
function isRecursiveOrDefaulted(type: DeclaredThrift): boolean {
  const inside = new Set(partsOf(type));
  // What is added meanwhile is visited, too.
  for (const one of inside) for (const part of partsOf(one)) inside.add(part);
  const all = [type, ...inside];
  return (
    inside.has(type) ||
    all.some((one) => one.kind !== "enum" && one.fields.some((field) => defaultOf(field) !== undefined))
  );
}

/** What a type can be called: `Money`, or `SharedMoney` if it is from `shared.thrift`. */
function constantNames({ name, file }: DeclaredThrift): readonly string[] {
  const fileName = file.replace(/^.*[\\/]/, "").replace(/\.[^.]*$/, "");
  return [constantName(name), constantName(fileName) + constantName(name)];
}

/** `order_line` is `OrderLine`. */
function constantName(name: string): string {
  return name.replaceAll(/(?:^|[^\p{L}\p{N}])+(\p{L}|\p{N})/gu, (_, first: string) => first.toUpperCase());
}

function commentOf({
  doc,
  annotations,
}: {
  readonly doc: string;
  readonly annotations: ReadonlyMap<string, string>;
}): string {
  const reason = annotations.get("deprecated");
  const deprecated = reason === undefined ? "" : `@deprecated ${reason === "1" ? "" : reason}`.trimEnd();
  return [doc, deprecated].filter((part) => part !== "").join("\n");
}
