/**
 * Formats contracts as TypeScript source, for `pipit describe`. Names come from an untrusted server, so they are
 * emitted only as identifiers or JSON strings.
 */
import type { FieldSchema, Schema } from "@pipit/codec";
import { childrenOf, isTemporalType, unknownKey } from "@pipit/codec/internal";
import { typesById } from "./schema-refs.ts";
import type { Method, MethodKind, Service } from "@pipit/core";
import { schemaOf } from "../messages/schemas.ts";
import { typeOfShape } from "../messages/shape-type.ts";
import { shapeOfMessage } from "../messages/shapes.ts";
import { bracket, commented, format, type SourceText, surround } from "../text/source-text.ts";
import { emptyValueSource } from "./empty-value.ts";
import { keyOf } from "./key-source.ts";

/** Returns the source of a TypeScript module that exports the contracts. */
export function contractSource(contracts: readonly Service[]): string {
  const writer = new SchemaSourceWriter();
  const services = contracts.map((contract) => writer.service(contract));
  return [writer.imports(), ...writer.types, ...services].join("\n\n");
}

const functionNames: Readonly<Record<MethodKind, string>> = {
  unary: "unary",
  server_stream: "serverStream",
  client_stream: "clientStream",
  bidi: "bidi",
  oneway: "oneway",
};

/** TypeScript source of an accept-anything schema, printed for a message that the server does not describe. */
const unchecked = `/** The server gives no schema for this message. You can use your own Standard Schema instead. */
const unchecked = { "~standard": { version: 1, vendor: "none", validate: (value: unknown) => ({ value }) } } as const;`;

type Composite = Exclude<Schema, string>;

/** A type that the generated module declares as a constant, because it has a name or other types refer to it. */
interface NamedType {
  readonly name: string;
  /** The types declared inside this type, kept so that another method that reuses this type can refer to them. */
  nestedTypes: readonly NamedType[];
  /** True while the type is being printed. Its parts can then refer to it only in a getter, or with `lazy`. */
  isOpen: boolean;
  /** The order in which printing of this type began: lower than that of the types first declared inside it. */
  readonly order: number;
  /** For a recursive type, the outermost enclosing type that it refers back to. Otherwise undefined. */
  reached: NamedType | undefined;
  /** The generated constant's type annotation, or "". TypeScript needs one for some recursive types. */
  annotation: string;
}

/** What a method's validators accept. It is only a comment, because a validator may accept more than its shape. */
function validatorTypes({ request, response }: Method): string {
  const lines: string[] = [];
  for (const [label, source] of [
    ["Request: ", request],
    ["Reply: ", response],
  ] as const) {
    const shape = shapeOfMessage(source);
    if (shape !== undefined) lines.push(format(surround(label, typeOfShape(shape), "")));
  }
  return lines.join("\n");
}

class SchemaSourceWriter {
  /** The declarations of named types, each after its dependencies. */
  readonly types: string[] = [];
  readonly #imports = new Set<string>();
  readonly #constants = new Set(["Codec", "CodecFor", "Infer", "Temporal"]);
  /** The types already declared, keyed by their schema as JSON, so that several methods can share a declaration. */
  readonly #namedTypes = new Map<string, NamedType>();
  /** The types of the current request, response or error by numeric id, to resolve references between them. */
  #byId = new Map<number, NamedType>();
  /** The schemas of the current request, response or error by numeric id. */
  #schemasById: ReadonlyMap<unknown, Schema> = new Map();
  /** The nested fields whose source is being generated, outermost first. Recursive fields are marked as getters. */
  readonly #members: { isGetter: boolean }[] = [];
  /** How many of `#members` are outside the constant that is being printed. Their getters do not delay its code. */
  #outerMemberCount = 0;

  #begunTypes = 0;
  /** The outermost enclosing type that the type being printed refers back to. Undefined if it is not recursive. */
  #reached: NamedType | undefined;

  imports(): string {
    return format(bracket("import {", [...this.#imports].sort(), '} from "pipit";'));
  }

  service({ name, methods }: Service): string {
    const members = Object.values(methods).map((method) =>
      commented(validatorTypes(method), surround(`${keyOf(method.name)}: `, this.#method(method), "")),
    );
    const constant = this.#constant(name.split(".").at(-1) as string);
    const open = `export const ${constant} = ${this.#import("service")}(${JSON.stringify(name)}, {`;
    return format({ open, members, close: "});" });
  }

  #method({ kind, request, response, errors, idempotency, maxRequestBytes }: Method): SourceText {
    const declared = Object.entries(errors).map(([name, data]) =>
      surround(`${keyOf(name)}: `, this.#message(data), ""),
    );
    const options: SourceText[] = idempotency === "none" ? [] : [`idempotency: "${idempotency}"`];
    if (maxRequestBytes !== undefined) options.push(`maxRequestBytes: ${maxRequestBytes}`);
    if (declared.length > 0) options.push({ open: "errors: {", members: declared, close: "}" });
    const sources = kind === "oneway" ? [request] : [request, response];
    const members = sources.some(schemaOf) ? sources.map((source) => this.#message(source)) : [];
    if (options.length > 0) members.push({ open: "{", members: options, close: "}" });
    return { open: `${this.#import(functionNames[kind])}(`, members, close: ")" };
  }

  #message(source: unknown): SourceText {
    const schema = schemaOf(source);
    this.#byId = new Map();
    if (schema !== undefined) {
      this.#schemasById = typesById(schema);
      return this.#type(schema);
    }
    if (!this.types.includes(unchecked)) this.types.unshift(unchecked);
    return "unchecked";
  }

  #type(schema: Schema): SourceText {
    if (isTemporalType(schema)) return `${this.#import("temporal")}(${schema})`;
    if (typeof schema === "string") return this.#import(schema);
    if (schema.type === "ref") return this.#reference(this.#byId.get(schema.id) as NamedType);
    const name = schema.type === "struct" ? schema.name : undefined;
    return name === undefined && schema.id === undefined
      ? this.#composite(schema)
      : this.#named(schema, name ?? "Type");
  }

  #reference(type: NamedType): string {
    const { name, isOpen } = type;
    const member = this.#members.at(-1);
    this.#reach(isOpen ? type : type.reached);
    if (!isOpen) return name;
    if (member === undefined || this.#members.length === this.#outerMemberCount) {
      this.#import("type Codec");
      type.annotation = ": Codec<unknown>";
      return `${this.#import("lazy")}(() => ${name})`;
    }
    member.isGetter = true;
    return name;
  }

  #reach(type: NamedType | undefined): void {
    if (type?.isOpen !== true) return;
    if (this.#reached === undefined || type.order < this.#reached.order) this.#reached = type;
  }

  #named(schema: Composite, wanted: string): string {
    const ids = idsIn(schema);
    // Ids are numbered per message, so the same type may have different ids in different messages.
    const key = JSON.stringify(schema, (member, value: unknown) =>
      member === "id" ? ids.indexOf(value as number) : value,
    );
    const existing = key.includes('"id":-1') ? undefined : this.#namedTypes.get(key);
    if (existing !== undefined) {
      ids.forEach((id, i) => this.#byId.set(id, existing.nestedTypes[i] as NamedType));
      this.#reach(existing.reached);
      return existing.name;
    }
    const type: NamedType = {
      name: this.#constant(wanted),
      nestedTypes: [],
      isOpen: true,
      order: this.#begunTypes++,
      reached: undefined,
      annotation: "",
    };
    if (schema.id !== undefined) this.#byId.set(schema.id, type);
    const outer = this.#reached;
    this.#reached = undefined;
    const isInner = this.#members.length > 0 || schema.id !== undefined;
    const outerMemberCount = this.#outerMemberCount;
    this.#outerMemberCount = this.#members.length;
    const text = this.#composite(schema);
    this.#outerMemberCount = outerMemberCount;
    type.reached = this.#reached;
    this.#reached = outer;
    this.types.push(
      schema.type === "struct" && isInner && type.reached === undefined
        ? this.#struct(type.name, text)
        : format(surround(`export const ${type.name}${type.annotation} = `, text, ";")),
    );
    type.isOpen = false;
    this.#reach(type.reached);
    type.nestedTypes = ids.map((id) => this.#byId.get(id) as NamedType);
    this.#namedTypes.set(key, type);
    return type.name;
  }

  /** Returns TypeScript that declares a struct's codec and a named interface, which keeps `.d.ts` files small. */
  #struct(name: string, text: SourceText): string {
    this.#import("type CodecFor");
    this.#import("type Infer");
    const constant = this.#constant(`${name}Struct`);
    return `${format(surround(`const ${constant} = `, text, ";"))}
export interface ${name} extends Infer<typeof ${constant}> {}
export const ${name}: CodecFor<${name}> = ${constant};`;
  }

  #composite(schema: Composite): SourceText {
    const isMessage = schema.type === "struct" && schema.strict === true;
    const numbers = schema.type === "enumeration" ? schema.numbers : undefined;
    const functionName = this.#import(isMessage ? "message" : numbers ? "openEnumeration" : schema.type);
    switch (schema.type) {
      case "struct": {
        const { name, doc } = schema;
        const fields = schema.fields.filter((field) => !isMessage || field.name !== unknownKey);
        const members = fields.map((field) => this.#member(field));
        const aliases = fields.filter((field) => field.aliases !== undefined);
        const old = aliases.map((field) => `${keyOf(field.name)}: ${JSON.stringify(field.aliases)}`);
        const options = [
          ...(name === undefined ? [] : [`name: ${JSON.stringify(name)}`]),
          ...(doc === undefined ? [] : [`doc: ${JSON.stringify(doc)}`]),
          ...(old.length === 0 ? [] : [`aliases: { ${old.join(", ")} }`]),
        ];
        return {
          open: `${functionName}({`,
          members,
          close: options.length === 0 ? "})" : `}, { ${options.join(", ")} })`,
        };
      }
      case "union":
        return {
          open: `${functionName}({`,
          members: schema.of.map(({ tag, of }) => this.#member({ name: tag, of })),
          close: `}${this.#unionOptions(schema)})`,
        };
      case "tuple":
        return { open: `${functionName}([`, members: schema.of.map((of) => this.#type(of)), close: "])" };
      case "enumeration": {
        const members = numbers && schema.of.map((one, i) => `${keyOf(one)}: ${Number(numbers[i])}`);
        if (members !== undefined) return { open: `${functionName}({`, members, close: "})" };
        const fallback = schema.fallback === undefined ? "" : `, { fallback: ${JSON.stringify(schema.fallback)} }`;
        return {
          open: `${functionName}([`,
          members: schema.of.map((one) => JSON.stringify(one)),
          close: `]${fallback})`,
        };
      }
      case "typedArray":
        return `${functionName}(${schema.of})`;
      default:
        return bracket(
          `${functionName}(`,
          childrenOf(schema).map((child) => this.#type(child)),
          ")",
        );
    }
  }

  /** A schema has the case of a union's fallback, but not its value. */
  #unionOptions({ of: cases, fallback }: Extract<Schema, { readonly type: "union" }>): string {
    const found = cases.find(({ tag }) => tag === fallback);
    if (found === undefined) return "";
    const value = emptyValueSource(found.of, this.#schemasById) ?? "undefined as never";
    const isOnlyValue = typeof found.of === "object" && found.of.type === "struct" && found.of.fields.length === 0;
    const note = isOnlyValue ? "" : " /* a placeholder */";
    return `, { fallback: { type: ${JSON.stringify(fallback)}, value: ${value}${note} } }`;
  }

  #member({ name, of, optional, implicit }: FieldSchema): SourceText {
    const member = { isGetter: false };
    this.#members.push(member);
    const type =
      optional === true
        ? surround(`${this.#import(implicit ? "implicit" : "optional")}(`, this.#type(of), ")")
        : this.#type(of);
    this.#members.pop();
    return member.isGetter
      ? surround(`get ${keyOf(name)}() { return `, type, "; }")
      : surround(`${keyOf(name)}: `, type, "");
  }

  #import(name: string): string {
    this.#imports.add(name);
    return name;
  }

  /** Reserves a name for a constant. The name is capitalized, so that it cannot collide with an imported function. */
  #constant(wanted: string): string {
    const cleaned = wanted.replace(/^[^A-Za-z]+|\W+/g, "") || "Type";
    const name = cleaned.charAt(0).toUpperCase() + cleaned.slice(1);
    for (let count = 1; ; count++) {
      const free = count === 1 ? name : `${name}${count}`;
      if (this.#constants.has(free) || /\dArray$/.test(free)) continue;
      this.#constants.add(free);
      return free;
    }
  }
}

/** Lists the numeric ids of a schema and its nested schemas, outermost first. Repeated types are referenced by id. */
function idsIn(schema: Schema): readonly number[] {
  if (typeof schema === "string" || schema.type === "ref") return [];
  return [...(schema.id === undefined ? [] : [schema.id]), ...childrenOf(schema).flatMap(idsIn)];
}
