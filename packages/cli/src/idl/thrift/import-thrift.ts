import { methodNames, propertyName, readableName } from "@pipit/formats/internal";
import type {
  Thrift,
  ThriftField,
  ThriftFile,
  ThriftFunction,
  ThriftScalar,
  ThriftService,
  ThriftType,
} from "@pipit/thrift";
import { contractName, functionsOf, inferredErrors, inferredLeaves, requestOf } from "@pipit/thrift/internal";
import type { SourceText } from "../../text/source-text.ts";
import { ContractWriter, type ImportOptions, int64Codecs, keyOf, type TypeModel, zeroOf } from "../contract-writer.ts";
import { defaultOf, describeDefault, namerOf } from "./defaults.ts";
import { type DeclaredType, typesUsedBy } from "./thrift-model.ts";

export type Writer = ContractWriter<DeclaredType>;

/**
 * Returns the source of a TypeScript module with the services and types of a `.thrift` file.
 *
 * @param fileName for the header comment
 * @throws Error if the file declares no services or types
 */
export function importThrift(thrift: Thrift, fileName: string, options: ImportOptions): string {
  const main = thrift.files[0] as ThriftFile;
  if (main.services.length + main.types.length === 0) throw new Error(`${fileName} declares no services or types`);
  const writer = createWriter(thrift, options);
  const writeServices = reserveServices(writer, main);
  for (const type of main.types) {
    // An empty enum or union has no possible value, and therefore no codec.
    if (isStruct(type) || (type.kind === "enum" ? type.values : type.fields).length > 0) codecOf(writer, type);
  }
  return writer.module(fileName, writeServices());
}

/**
 * Creates the writer of a module.
 *
 * @param idlNameOf returns the name of a struct in the embedded IDL, if there is one
 * @param fullName returns a name that tells a type from those of other files
 */
export function createWriter(
  { files }: Thrift,
  options: ImportOptions,
  idlNameOf?: (type: DeclaredType) => string,
  fullName = (type: DeclaredType): string => type.name,
): Writer {
  const model: TypeModel<DeclaredType> = {
    constantNames: ({ name, file }) => constantNames(name, file),
    fullName,
    commentOf,
    typesUsedBy,
    hasDefaults: (type) => type.kind !== "enum" && type.fields.some((field) => defaultOf(field, options) !== undefined),
    define(writer, type) {
      if (type.kind === "enum") return writer.enumeration(type, commentOf);
      return type.kind === "union" ? unionOf(writer, type.fields) : structOf(writer, type.fields, idlNameOf?.(type));
    },
  };
  return new ContractWriter(
    model,
    files.flatMap((file) => file.types),
    options,
  );
}

/** Reserves the names of a file's services. Returns the function that writes them, after the types. */
export function reserveServices(writer: Writer, file: ThriftFile): () => readonly string[] {
  const requests = file.services.map(({ name }) => {
    const local = constantName(name);
    const isTypeName = file.types.some((type) => constantName(type.name) === local);
    return { candidates: [isTypeName ? `${local}Service` : local], fullName: name };
  });
  const constants = writer.constants(requests);
  return () =>
    file.services.map((service, i) =>
      writer.service(
        constants[i] as string,
        contractName(file, service.name),
        commentOf(service),
        methodsOf(writer, service),
      ),
    );
}

function methodsOf(writer: Writer, service: ThriftService): readonly SourceText[] {
  const functions = functionsOf(service);
  const names = methodNames(functions, namerOf(writer.options));
  return functions.map((method, i) =>
    writer.member(names[i] as string, commentOf(method), () => methodOf(writer, method)),
  );
}

function methodOf(writer: Writer, { arguments: fields, returns, throws, oneway }: ThriftFunction): SourceText {
  const whole = requestOf(fields);
  const request = whole === undefined ? structOf(writer, fields) : codecOf(writer, whole);
  if (oneway) return writer.method("oneway", [request]);
  const response = returns === "void" ? writer.object("struct", []) : codecOf(writer, returns);
  const names = inferredErrors(throws, writer.options.lossless ? readableName : propertyName);
  const errors = throws.map(({ type }, i) => `${keyOf(names[i] as string)}: ${codecOf(writer, type)}`);
  const options = errors.length === 0 ? [] : [`{ errors: { ${errors.join(", ")} } }`];
  return writer.method("unary", [request, response, ...options]);
}

/** Returns the TypeScript source that refers to a Thrift type's codec. Declares the codec on first use. */
export function codecOf(writer: Writer, type: ThriftType): string {
  if (typeof type === "string") return writer.import(leafOf(writer.options, type));
  if ("name" in type) return writer.reference(type, isStruct(type));
  const key = type.kind === "map" && type.key !== "string" ? [codecOf(writer, type.key)] : [];
  return writer.call(collectionOf(type), ...key, codecOf(writer, type.of));
}

/** The name of the codec for a Thrift base type. */
function leafOf({ int64 }: ImportOptions, type: ThriftScalar): string {
  if (type !== "i64" || int64 === undefined) return inferredLeaves[type];
  return int64Codecs[int64];
}

/** The name of the codec function for a Thrift container. */
function collectionOf(type: Exclude<ThriftType, string | DeclaredType>): string {
  if (type.kind === "map") return type.key === "string" ? "record" : "map";
  return type.kind === "list" ? "array" : "set";
}

function unionOf(writer: Writer, fields: readonly ThriftField[]): SourceText {
  const names = namerOf(writer.options)(fields);
  const cases = fields.map((field, i) =>
    writer.member(names[i] as string, commentOf(field), () => codecOf(writer, field.type)),
  );
  if (writer.options.lossless || cases.length === 0) cases.push(`$unknown: ${writer.import("bytes")}`);
  return writer.object("union", cases);
}

function structOf(writer: Writer, fields: readonly ThriftField[], idlName?: string): SourceText {
  const { options } = writer;
  const names = namerOf(options)(fields);
  const members = fields.map((field, i) => {
    // Peers may omit any field that is not required. With `--no-defaults`, its default is only documented.
    const mayBeAbsent = options.lossless === true && field.requiredness !== "required";
    const staysAbsent = mayBeAbsent && options.defaults === false;
    const declared = staysAbsent ? undefined : defaultOf(field, options);
    const absent = declared ?? (mayBeAbsent ? undefined : zeroValueOf(field, options));
    return writer.member(names[i] as string, commentOf(field, staysAbsent ? describeDefault(field, options) : ""), () =>
      writer.optional(codecOf(writer, field.type), mayBeAbsent || field.requiredness === "optional", absent),
    );
  });
  return options.lossless ? writer.message(members, idlName) : writer.object("struct", members);
}

/** For `--optional`: the source of the zero value that other Thrift libraries send for an unset field, if any. */
function zeroValueOf({ type, requiredness }: ThriftField, options: ImportOptions): string | undefined {
  if (!options.optional || requiredness !== "default" || type === "uuid") return undefined;
  if (typeof type === "string") return zeroOf(leafOf(options, type));
  return "name" in type ? undefined : zeroOf(collectionOf(type));
}

function isStruct({ kind }: DeclaredType): boolean {
  return kind === "struct" || kind === "exception";
}

/** Returns candidate names for a type's constant: `Money`, then `SharedMoney`, for `Money` in `shared.thrift`. */
export function constantNames(name: string, file: string): readonly string[] {
  const fileName = file.replace(/^.*[\\/]/, "").replace(/\.[^.]*$/, "");
  return [constantName(name), constantName(fileName) + constantName(name)];
}

/** Converts `order_line` to `OrderLine`. */
function constantName(name: string): string {
  return name.replaceAll(/(?:^|[^\p{L}\p{N}])+(\p{L}|\p{N})/gu, (_, first: string) => first.toUpperCase());
}

export function commentOf({ doc, annotations }: Pick<ThriftField, "doc" | "annotations">, note = ""): string {
  const reason = annotations.get("deprecated");
  const deprecated = reason === undefined ? "" : `@deprecated ${reason === "1" ? "" : reason}`.trimEnd();
  return [doc, note, deprecated].filter((part) => part !== "").join("\n");
}
