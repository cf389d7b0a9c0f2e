/** Writes the contracts of `.proto` files, for `pipit import` and `pipit generate`. */
import type { Schema } from "@pipit/codec";
import {
  choicesOf,
  inferredNames,
  lastPart,
  methodNames,
  propertyName,
  readableChoices,
  readableNames,
} from "@pipit/formats/internal";
import type { Proto, ProtoField, ProtoFile, ProtoMessage, ProtoMethod, ProtoScalar, ProtoType } from "@pipit/protobuf";
import {
  inferredLeaves,
  type InferredMember,
  inferredMembers,
  inferredTypes,
  losslessLeaf,
  type OptionTable,
} from "@pipit/protobuf/internal";
import { commented, type SourceText, surround } from "../../text/source-text.ts";
import {
  choiceOf,
  ContractWriter,
  type ImportOptions,
  keyOf,
  literalOf,
  type TypeModel,
  zeroOf,
} from "../contract-writer.ts";
import { reachable } from "../reachable.ts";
import { declaredIn, type DeclaredType, kindOf, typesUsedBy } from "./proto-model.ts";

type Writer = ContractWriter<DeclaredType>;

/** The files to write contracts for, and the text of each file to embed. */
interface Embedding {
  readonly inputs: readonly ProtoFile[];
  readonly files: readonly (readonly [name: string, text: string])[];
  readonly options: OptionTable | undefined;
  /** Set if every other file has a module of its own, from which its types and its schema are imported. */
  readonly modules?: {
    readonly specifierOf: (path: string) => string;
    /** The paths of the files whose schemas the module's own schema imports. */
    readonly imports: readonly string[];
  };
}

/**
 * Returns the source of a TypeScript module with the services and types of a `.proto` file.
 *
 * @param fileName for the header comment
 * @param embedding by default nothing is embedded, and the input is the main file
 * @throws Error if the file declares no services or types
 */
export function importProto(proto: Proto, fileName: string, options: ImportOptions, embedding?: Embedding): string {
  const inputs = embedding?.inputs ?? proto.files.slice(0, 1);
  const { modules } = embedding ?? {};
  const services = inputs.flatMap((file) => file.services);
  const types = declaredTypes(inputs, options);
  if (services.length + types.length === 0 && !modules) throw new Error(`${fileName} declares no services or messages`);
  const namespaceOf = (path: string): string => writer.importModule(modules?.specifierOf(path) as string);
  const importedName = (type: DeclaredType): string | undefined =>
    type.file === fileName ? undefined : `${namespaceOf(type.file)}.${exportedName(type, proto, options)}`;
  const allTypes = modules ? [] : proto.files.flatMap((file) => file.types);
  const writer: Writer = new ContractWriter(
    { ...modelOf(proto, options), ...(modules && { importedName }) },
    allTypes,
    options,
  );
  if (embedding) writer.embed("protobuf", embedding.files, embedding.options, modules?.imports.map(namespaceOf));
  const constants = reserveNames(writer, inputs, embedding !== undefined, modules ? types : usedTypes(inputs, options));
  for (const type of types) if (!hasBuiltInCodec(type, options)) codecOf(writer, type);
  const contracts = services.map((service, i) => {
    const names = methodNames(service.methods, namerOf(writer));
    const members = service.methods.map((method, k) => methodOf(writer, method, names[k] as string));
    return writer.service(constants[i] as string, service.name, commentOf(service), members);
  });
  return writer.module(fileName, contracts, modules && "protoc-gen-pipit");
}

/** The types that get a constant even if nothing uses them: top-level ones, and if `lossless` then nested ones. */
function declaredTypes(files: readonly ProtoFile[], { lossless }: ImportOptions): readonly DeclaredType[] {
  const types = files.flatMap((file) => file.types);
  return lossless ? [...types, ...types.flatMap((type) => (type.kind === "enum" ? [] : declaredIn(type)))] : types;
}

/** The types that get a constant if no other module declares them: those of the files, and the imported ones they use. */
function usedTypes(files: readonly ProtoFile[], options: ImportOptions): readonly DeclaredType[] {
  const methods = files.flatMap((file) => file.services).flatMap((service) => service.methods);
  const roots = [...declaredTypes(files, options), ...methods.flatMap(({ request, response }) => [request, response])];
  const withConstant = (types: readonly DeclaredType[]) => types.filter((type) => !hasBuiltInCodec(type, options));
  return [...reachable(withConstant(roots), (type) => withConstant(typesUsedBy(type)))];
}

/** Reserves the names of the services, which it returns, and then those of `types`. */
function reserveNames(
  writer: Writer,
  files: readonly ProtoFile[],
  isEmbedded: boolean,
  types: readonly DeclaredType[],
): readonly string[] {
  const typeNames = new Set(files.flatMap((file) => file.types.map(({ name }) => lastPart(name))));
  const requests = files
    .flatMap((file) => file.services)
    .map(({ name }) => {
      const names = isEmbedded ? constantNames(name, 0) : [lastPart(name)];
      const candidates = names.map((local) => (typeNames.has(lastPart(name)) ? `${local}Service` : local));
      return { candidates, fullName: name };
    });
  const constants = writer.constants(requests);
  if (writer.options.lossless) writer.reserve(types);
  return constants;
}

/** For each file with a module of its own, a writer that has reserved the module's names. */
const namers = new WeakMap<ProtoFile, Writer>();

/** The name under which the module of a type's own file exports it. No other file affects the name. */
function exportedName(type: DeclaredType, proto: Proto, options: ImportOptions): string {
  const file = proto.files.find(({ path }) => path === type.file) as ProtoFile;
  let namer = namers.get(file);
  if (namer === undefined) {
    namers.set(file, (namer = new ContractWriter(modelOf(proto, options), [], options)));
    namer.embed("protobuf", []);
    reserveNames(namer, [file], true, declaredTypes([file], options));
  }
  return namer.nameOf(type);
}

function modelOf(proto: Proto, { lossless }: ImportOptions): TypeModel<DeclaredType> {
  return { ...model, constantNames: ({ name }) => constantNames(name, lossless ? depthOf(name, proto) : 0) };
}

const model: Omit<TypeModel<DeclaredType>, "constantNames"> = {
  fullName: ({ name }) => name,
  commentOf,
  typesUsedBy,
  hasDefaults: (type) => type.kind === "message" && type.fields.some((field) => defaultOf(field) !== undefined),
  define(writer, type) {
    if (type.kind === "enum") return writer.enumeration(type, commentOf);
    const { lossless } = writer.options;
    const memberOf = lossless ? losslessMember : inferredMember;
    const members = inferredMembers(type, namerOf(writer)).map((member) => memberOf(writer, type, member));
    return lossless ? writer.message(members, type.name) : writer.object("struct", members);
  },
};

/** The function that converts the names of fields and methods. */
function namerOf({ options }: Writer): typeof inferredNames {
  return options.lossless ? readableNames : inferredNames;
}

function methodOf(writer: Writer, method: ProtoMethod, name: string): SourceText {
  const args = [codecOf(writer, method.request), codecOf(writer, method.response)];
  if (method.idempotency !== "none") args.push(`{ idempotency: "${method.idempotency}" }`);
  const call = writer.method(propertyName(kindOf(method)), args);
  return writer.member(name, commentOf(method), () => call);
}

/** Returns the TypeScript source that refers to a Protobuf type's codec. Declares the codec on first use. */
function codecOf(writer: Writer, type: ProtoType, field?: ProtoField): string {
  if (typeof type === "string") return writer.import(leafOf(writer.options, type, field));
  const { lossless } = writer.options;
  if (lossless && type.name === "google.protobuf.Timestamp") return writer.import("timestamp");
  const [, wrapped] = /^google\.protobuf\.(U?Int64)Value$/.exec(type.name) ?? [];
  if (wrapped !== undefined) return codecOf(writer, wrapped.toLowerCase() as ProtoScalar);
  if (hasBuiltInCodec(type, writer.options)) return wellKnownCodec(writer, inferredTypes.get(type.name) as Schema);
  if (!lossless && type.name === "google.protobuf.Empty") return writer.call("struct", "{}");
  return writer.reference(type, type.kind === "message");
}

/** The name of a scalar's codec. */
function leafOf({ lossless, int64 }: Partial<ImportOptions>, type: ProtoScalar, field?: ProtoField): string {
  return lossless || int64 !== undefined ? losslessLeaf(type, field, int64) : inferredLeaves[type];
}

/** Whether `pipit` has the codec of a well-known type, so that the type gets no constant. */
function hasBuiltInCodec(type: DeclaredType, { lossless }: ImportOptions): boolean {
  return inferredTypes.has(type.name) && !(lossless && isDuration(type));
}

function isDuration(type: ProtoType): boolean {
  return typeof type === "object" && type.name === "google.protobuf.Duration";
}

function wellKnownCodec(writer: Writer, schema: Schema): string {
  if (typeof schema === "string") return writer.import(schema);
  return writer.call(schema.type, wellKnownCodec(writer, (schema as { readonly of: Schema }).of));
}

function inferredMember(writer: Writer, message: ProtoMessage, member: InferredMember): SourceText {
  const { name, field, cases, isOptional } = member;
  const { options } = writer;
  const isZero = options.optional && !isOptional && field.presence === "implicit";
  const absent = isZero ? zeroValueOf(field, options) : isOptional && !cases ? defaultOf(field, options) : undefined;
  const unit = isDuration(field.type) && cases === undefined ? "In milliseconds." : "";
  return writer.member(name, commentOf(declarationOf(message, member), unit), () =>
    writer.optional(memberCodec(writer, member), isOptional, absent),
  );
}

/** A field of a generated message. A declared default that is not applied is documented. */
function losslessMember(writer: Writer, message: ProtoMessage, member: InferredMember): SourceText {
  const { name, field, cases, isOptional } = member;
  const hasDefault = isOptional && cases === undefined && field.default !== undefined;
  const source = hasDefault ? defaultOf(field, writer.options) : undefined;
  const absent = writer.options.defaults === false ? undefined : source;
  const note = hasDefault && absent === undefined ? `If absent, its value is ${source ?? String(field.default)}.` : "";
  return writer.member(name, commentOf(declarationOf(message, member), note), () => {
    const codec = memberCodec(writer, member);
    if (isOptional || field.presence === "required") return writer.optional(codec, isOptional, absent);
    return surround(`${writer.import("implicit")}(`, codec, ")");
  });
}

function declarationOf({ oneofs }: ProtoMessage, { field }: InferredMember): Pick<ProtoField, "doc" | "deprecated"> {
  return oneofs.find(({ name }) => name === field.oneof) ?? field;
}

function memberCodec(writer: Writer, { field, cases }: InferredMember): SourceText {
  if (cases !== undefined) {
    const tags = namerOf(writer)(cases);
    const caseOf = (one: ProtoField, i: number) => `${keyOf(tags[i] as string)}: ${codecOf(writer, one.type, one)}`;
    return writer.object(
      "union",
      cases.map((one, i) => commented(commentOf(one), caseOf(one, i))),
    );
  }
  const { type, cardinality, mapKey } = field;
  const of = codecOf(writer, type, field);
  if (cardinality !== "map") return cardinality === "one" ? of : writer.call("array", of);
  if (mapKey === "string") return writer.call("record", of);
  return writer.call("map", codecOf(writer, mapKey as ProtoScalar), of);
}

/** The number of messages that a type is nested in. */
function depthOf(name: string, proto: Proto): number {
  const parent = name.slice(0, Math.max(0, name.lastIndexOf(".")));
  return proto.types.has(parent) ? 1 + depthOf(parent, proto) : 0;
}

/**
 * Returns candidate names for a TypeScript constant: `Line`, `OrderLine`, then `ShopOrderLine`, for `shop.Order.Line`.
 *
 * @param depth the number of enclosing names that even the first candidate has
 */
function constantNames(name: string, depth: number): readonly string[] {
  const parts = name
    .split(".")
    .map((part) => part.replaceAll(/(?:^|_)+([a-z0-9])/g, (_, first: string) => first.toUpperCase()));
  const names = parts.map((_, i) => parts.slice(-1 - i).join("")).slice(depth);
  // `Event.EventType` does not need its parent's name twice.
  const [parent = "", own = ""] = parts.slice(-2);
  return depth === 1 && own.startsWith(parent) ? [own, ...names] : names;
}

function commentOf({ doc, deprecated }: { readonly doc: string; readonly deprecated: boolean }, more = ""): string {
  return [doc, more, deprecated ? "@deprecated" : ""].filter((part) => part !== "").join("\n");
}

/** Returns the TypeScript source of the zero value that an absent field with implicit presence decodes to. */
function zeroValueOf({ cardinality, mapKey, type }: ProtoField, options: ImportOptions): string {
  if (cardinality === "map") return zeroOf(mapKey === "string" ? "record" : "map");
  if (cardinality === "repeated") return zeroOf("array");
  if (typeof type === "object") return type.kind === "enum" ? JSON.stringify(choicesOf(type)[0]) : "undefined";
  return zeroOf(leafOf(options, type));
}

/** Returns the TypeScript source of a field's default. Undefined if it has none, or the codec cannot hold it. */
function defaultOf(field: ProtoField, options: Partial<ImportOptions> = {}): string | undefined {
  const { type, default: value } = field;
  if (value === undefined) return undefined;
  if (value instanceof Uint8Array) return `${options.lossless ? "" : "() => "}${literalOf(value)}`;
  if (typeof type === "object") {
    if (type.kind !== "enum") return undefined;
    if (!options.lossless) return choiceOf(type, value);
    return JSON.stringify(readableChoices(type)[type.values.findIndex(({ number }) => number === value)]);
  }
  const leaf = leafOf(options, type, field);
  if (leaf === "int64String") return `"${value}"`;
  // A message may be named `Infinity` or `NaN`.
  if (options.lossless && typeof value === "number" && !Number.isFinite(value)) return `Number("${value}")`;
  return typeof value === "bigint" && leaf.endsWith("64") ? `${value}n` : literalOf(value);
}
