/** Writes the services of a `.proto` as contracts, as a person would have written them. */
import type { Schema } from "@pipit/codec";
import { choicesOf, fallbackOf, lastPart, inferredNames } from "@pipit/idl/internal";
import type {
  Proto,
  ProtoEnum,
  ProtoField,
  ProtoMessage,
  ProtoMethod,
  ProtoScalar,
  ProtoService,
  ProtoType,
} from "@pipit/protobuf";
import { inferredLeaves, type InferredMember, inferredMembers, inferredTypes } from "@pipit/protobuf/internal";
import { ContractWriter, methodName, zeroOf } from "../contract-writer.ts";
import type { ImportOptions } from "../format.ts";
import { commented, type SourceText, surround } from "../../text/source-text.ts";

/**
 * The source of a module with contracts for the services of a file, and with all its messages.
 *
 * @param name of the file, for the comment at the top
 * @throws Error for a file without services and messages
 */
export function importProto(proto: Proto, name: string, options: ImportOptions): string {
  return new ProtoImporter(proto, options).module(name);
}

/** A type whose constant is written. */
interface WrittenType {
  readonly name: string;
  /** Whether its members are being written. What refers to it then must be a getter. */
  isOpen: boolean;
}

class ProtoImporter {
  readonly #proto: Proto;
  readonly #options: ImportOptions;
  readonly #writer = new ContractWriter();
  readonly #types = new Map<ProtoType, WrittenType>();
  /** Messages that are fields of others. */
  readonly #inner: ReadonlySet<ProtoType>;

  constructor(proto: Proto, options: ImportOptions) {
    this.#proto = proto;
    this.#options = options;
    this.#inner = typesInside(proto.files.flatMap(({ types }) => types));
  }

  module(fileName: string): string {
    const [main] = this.#proto.files;
    // Services come last, but their names go to nobody else.
    const services = main?.services ?? [];
    if (services.length === 0 && main?.types.length === 0)
      throw new Error(`${fileName} has neither services nor messages`);
    const serviceNames = services.map((service) => this.#serviceName(service, main?.types ?? []));
    for (const type of main?.types ?? []) this.#typeOf(type, { isGetter: false });
    const contracts = services.map((service, i) => this.#service(service, serviceNames[i] as string));
    return this.#writer.module(fileName, contracts);
  }

  // Services.

  #serviceName({ name }: ProtoService, types: readonly ProtoType[]): string {
    const local = lastPart(name);
    const isTaken = types.some((type) => typeof type === "object" && lastPart(type.name) === local);
    return this.#writer.constant([isTaken ? `${local}Service` : local]);
  }

  #service({ name, methods, doc, deprecated }: ProtoService, constant: string): string {
    const members = methods.map((method) => {
      return commented(commentOf(method), surround(`${methodName(method.name)}: `, this.#method(method), ""));
    });
    return this.#writer.service(constant, name, commentOf({ doc, deprecated }), members);
  }

  #method({ request, response, requestStream, responseStream, idempotency }: ProtoMethod): SourceText {
    const kind = requestStream ? (responseStream ? "bidi" : "clientStream") : responseStream ? "serverStream" : "unary";
    const members = [request, response].map((type) => this.#typeOf(type, { isGetter: false }));
    if (idempotency !== "none") members.push(`{ idempotency: "${idempotency}" }`);
    return { open: `${this.#import(kind)}(`, members, close: ")" };
  }

  // Types.

  /** The name or expression for a type, which is declared if it is not yet. `member` is the one of a struct that has it. */
  #typeOf(type: ProtoType, member: { isGetter: boolean }): string {
    if (typeof type === "string") return this.#schema(inferredLeaves[type]);
    const known = inferredTypes.get(type.name);
    if (known !== undefined) return this.#schema(known);
    if (type.name === "google.protobuf.Empty") return `${this.#import("struct")}({})`;
    const written = this.#types.get(type);
    if (written === undefined) return this.#declare(type);
    if (written.isOpen) member.isGetter = true;
    return written.name;
  }

  #schema(schema: Schema): string {
    if (typeof schema === "string") return this.#import(schema);
    return `${this.#import(schema.type)}(${this.#schema((schema as { readonly of: Schema }).of)})`;
  }

  #declare(type: ProtoMessage | ProtoEnum): string {
    const written = { name: this.#writer.constant(constantNames(type)), isOpen: true };
    this.#types.set(type, written);
    const { name } = written;
    const text = type.kind === "enum" ? this.#enumeration(type) : this.#struct(type);
    written.isOpen = false;
    const isStruct = type.kind === "message";
    const isInner = isStruct && this.#inner.has(type) && !contains(type, type);
    const isNamed = isInner && !this.#options.optional && !hasDefaults(type);
    this.#writer.declareType({ name, comment: commentOf(type), text, isStruct, isNamed });
    return name;
  }

  #enumeration(type: ProtoEnum): SourceText {
    const fallback = fallbackOf(type);
    const values = type.values.map((value, i) => commented(commentOf(value), JSON.stringify(choicesOf(type)[i])));
    const close = fallback === undefined ? "])" : `], { fallback: ${JSON.stringify(fallback)} })`;
    return { open: `${this.#import("enumeration")}([`, members: values, close };
  }

  #struct(type: ProtoMessage): SourceText {
    const members = inferredMembers(type).map((member) => this.#member(type, member));
    return { open: `${this.#import("struct")}({`, members, close: "})" };
  }

  #member(message: ProtoMessage, { name, field, cases, isOptional }: InferredMember): SourceText {
    const member = { isGetter: false };
    const inner = cases === undefined ? this.#field(field, member) : this.#union(cases, member);
    const isZero = this.#options.optional && !isOptional && field.presence === "implicit";
    const absent = isZero ? absentOf(field) : isOptional && cases === undefined ? defaultOf(field) : undefined;
    const options = absent === undefined ? ")" : `, { default: ${absent} })`;
    const text = isOptional || absent !== undefined ? surround(`${this.#import("optional")}(`, inner, options) : inner;
    const declared = cases === undefined ? field : message.oneofs.find((oneof) => oneof.name === field.oneof);
    const unit =
      typeof field.type === "object" && field.type.name === "google.protobuf.Duration" ? "In milliseconds." : "";
    return commented(
      commentOf({ doc: "", deprecated: false, ...declared }, cases === undefined ? unit : ""),
      member.isGetter ? surround(`get ${name}() { return `, text, "; }") : surround(`${name}: `, text, ""),
    );
  }

  #field({ type, cardinality, mapKey }: ProtoField, member: { isGetter: boolean }): SourceText {
    const of = this.#typeOf(type, member);
    if (cardinality === "repeated") return `${this.#import("array")}(${of})`;
    if (cardinality === "one") return of;
    if (mapKey === "string") return `${this.#import("record")}(${of})`;
    return `${this.#import("map")}(${this.#schema(inferredLeaves[mapKey as ProtoScalar])}, ${of})`;
  }

  #union(cases: readonly ProtoField[], member: { isGetter: boolean }): SourceText {
    const tags = inferredNames(cases);
    const members = cases.map((field, i) => {
      return commented(commentOf(field), `${tags[i]}: ${this.#typeOf(field.type, member)}`);
    });
    return { open: `${this.#import("union")}({`, members, close: "})" };
  }

  #import(name: string): string {
    return this.#writer.import(name);
  }
}

/** The types of all fields of these types, and of the fields of those. */
function typesInside(types: readonly ProtoType[]): ReadonlySet<ProtoType> {
  const found = new Set<ProtoType>();
  const visit = (type: ProtoType): void => {
    if (typeof type === "string" || type.kind === "enum") return;
    for (const field of type.fields) {
      if (found.has(field.type)) continue;
      found.add(field.type);
      visit(field.type);
    }
  };
  types.forEach(visit);
  return found;
}

function contains(type: ProtoType, inner: ProtoType): boolean {
  return typesInside([type]).has(inner);
}

/** What a message or an enum can be called: `Line`, or `OrderLine` if it is inside `Order`. */
function constantNames(type: ProtoMessage | ProtoEnum): readonly string[] {
  const parts = type.name
    .split(".")
    .map((part) => part.replaceAll(/(?:^|_)+([a-z0-9])/g, (_, first: string) => first.toUpperCase()));
  return parts.map((_, i) => parts.slice(-1 - i).join(""));
}

function commentOf({ doc, deprecated }: { readonly doc: string; readonly deprecated: boolean }, more = ""): string {
  return [doc, more, deprecated ? "@deprecated" : ""].filter((part) => part !== "").join("\n");
}

/** What an absent field means, as an expression. */
function absentOf({ cardinality, mapKey, type }: ProtoField): string {
  if (cardinality === "map") return zeroOf(mapKey === "string" ? "record" : "map");
  if (cardinality === "repeated") return zeroOf("array");
  if (typeof type === "object") return type.kind === "enum" ? JSON.stringify(choicesOf(type)[0]) : "undefined";
  return zeroOf(inferredLeaves[type]);
}

/** Whether a field of the message, or of one inside it, has a default: what is encoded then has another type than what is decoded. */
function hasDefaults(message: ProtoMessage, seen: Set<ProtoMessage> = new Set()): boolean {
  if (seen.has(message)) return false;
  seen.add(message);
  return message.fields.some((field) => {
    if (defaultOf(field) !== undefined) return true;
    return typeof field.type === "object" && field.type.kind === "message" && hasDefaults(field.type, seen);
  });
}

/** The default that the file gives a field, as an expression. Undefined if there is none, or the contract's type cannot have it. */
function defaultOf({ type, default: value }: ProtoField): string | undefined {
  if (value === undefined) return undefined;
  if (value instanceof Uint8Array) return `() => Uint8Array.of(${value.join(", ")})`;
  if (typeof type === "object") {
    const index = type.kind === "enum" ? type.values.findIndex(({ number }) => number === value) : -1;
    return type.kind === "enum" ? JSON.stringify(choicesOf(type)[index]) : undefined;
  }
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value !== "bigint") return Object.is(value, -0) ? "-0" : String(value);
  if (/^[iu]64$/.test(inferredLeaves[type])) return `${value}n`;
  return Number.isSafeInteger(Number(value)) ? String(value) : undefined;
}
