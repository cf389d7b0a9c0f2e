import { inferredNames, methodNames } from "@pipit/idl/internal";
import type { Thrift, ThriftField, ThriftFile, ThriftFunction, ThriftType } from "@pipit/thrift";
import { functionsOf, inferredErrors, inferredLeaves, requestOf } from "@pipit/thrift/internal";
import type { SourceText } from "../../text/source-text.ts";
import { ContractWriter, type ImportOptions, type TypeModel, zeroOf } from "../contract-writer.ts";
import { defaultOf } from "./defaults.ts";
import { contractName, type DeclaredType, partsOf } from "./thrift-model.ts";

type Writer = ContractWriter<DeclaredType>;

/**
 * Returns the source of a TypeScript module with the services and types of a `.thrift` file.
 *
 * @param fileName for the header comment
 * @throws Error if the file declares no services or types
 */
export function importThrift({ files }: Thrift, fileName: string, options: ImportOptions): string {
  const main = files[0] as ThriftFile;
  const { services, types } = main;
  if (services.length + types.length === 0) throw new Error(`${fileName} declares no services or types`);
  const allTypes = files.flatMap((file) => file.types);
  const writer = new ContractWriter(model, allTypes, options);
  // Services are written last, but reserve their names first.
  const constants = services.map(({ name }) => {
    const local = constantName(name);
    return writer.constant([types.some((type) => constantName(type.name) === local) ? `${local}Service` : local]);
  });
  for (const type of types) {
    // An empty enum or union has no possible value, and therefore no codec.
    if (isStruct(type) || (type.kind === "enum" ? type.values : type.fields).length > 0) codecOf(writer, type);
  }
  const contracts = services.map((service, i) => {
    const functions = functionsOf(service);
    const names = methodNames(functions);
    const members = functions.map((method, k) =>
      writer.member(names[k] as string, commentOf(method), () => methodOf(writer, method)),
    );
    return writer.service(constants[i] as string, contractName(main, service.name), commentOf(service), members);
  });
  return writer.module(fileName, contracts);
}

const model: TypeModel<DeclaredType> = {
  constantNames,
  commentOf,
  partsOf,
  hasDefaults: (type) => type.kind !== "enum" && type.fields.some((field) => defaultOf(field) !== undefined),
  define(writer, type) {
    if (type.kind === "enum") return writer.enumeration(type, commentOf);
    return objectOf(writer, type.kind === "union" ? "union" : "struct", type.fields);
  },
};

function methodOf(writer: Writer, { arguments: fields, returns, throws, oneway }: ThriftFunction): SourceText {
  const whole = requestOf(fields);
  const request = whole === undefined ? objectOf(writer, "struct", fields) : codecOf(writer, whole);
  if (oneway) return writer.method("oneway", [request]);
  const response = returns === "void" ? writer.object("struct", []) : codecOf(writer, returns);
  const names = inferredErrors(throws);
  const errors = throws.map(({ type }, i) => `${names[i]}: ${codecOf(writer, type)}`);
  const options = errors.length === 0 ? [] : [`{ errors: { ${errors.join(", ")} } }`];
  return writer.method("unary", [request, response, ...options]);
}

/** Returns the TypeScript source that refers to a Thrift type's codec. Declares the codec on first use. */
function codecOf(writer: Writer, type: ThriftType): string {
  if (typeof type === "string") return writer.import(inferredLeaves[type]);
  if ("name" in type) return writer.reference(type, isStruct(type));
  const key = type.kind === "map" && type.key !== "string" ? [codecOf(writer, type.key)] : [];
  return writer.call(collectionOf(type), ...key, codecOf(writer, type.of));
}

/** The name of the codec function for a Thrift container. */
function collectionOf(type: Exclude<ThriftType, string | DeclaredType>): string {
  if (type.kind === "map") return type.key === "string" ? "record" : "map";
  return type.kind === "list" ? "array" : "set";
}

function objectOf(writer: Writer, kind: "struct" | "union", fields: readonly ThriftField[]): SourceText {
  const names = inferredNames(fields);
  const members = fields.map((field, i) =>
    writer.member(names[i] as string, commentOf(field), () => {
      const codec = codecOf(writer, field.type);
      if (kind === "union") return codec;
      const absent = defaultOf(field) ?? (writer.options.optional ? zeroValueOf(field) : undefined);
      return writer.optional(codec, field.requiredness === "optional", absent);
    }),
  );
  return writer.object(kind, members);
}

/** Returns the TypeScript source of the zero value that other Thrift libraries send for an unset field, if any. */
function zeroValueOf({ type, requiredness }: ThriftField): string | undefined {
  if (requiredness !== "default" || type === "uuid") return undefined;
  if (typeof type === "string") return zeroOf(inferredLeaves[type]);
  return "name" in type ? undefined : zeroOf(collectionOf(type));
}

function isStruct({ kind }: DeclaredType): boolean {
  return kind === "struct" || kind === "exception";
}

/** Returns candidate names for a type's constant: `Money`, then `SharedMoney`, for `Money` in `shared.thrift`. */
function constantNames({ name, file }: DeclaredType): readonly string[] {
  const fileName = file.replace(/^.*[\\/]/, "").replace(/\.[^.]*$/, "");
  return [constantName(name), constantName(fileName) + constantName(name)];
}

/** Converts `order_line` to `OrderLine`. */
function constantName(name: string): string {
  return name.replaceAll(/(?:^|[^\p{L}\p{N}])+(\p{L}|\p{N})/gu, (_, first: string) => first.toUpperCase());
}

function commentOf({ doc, annotations }: Pick<ThriftField, "doc" | "annotations">): string {
  const reason = annotations.get("deprecated");
  const deprecated = reason === undefined ? "" : `@deprecated ${reason === "1" ? "" : reason}`.trimEnd();
  return [doc, deprecated].filter((part) => part !== "").join("\n");
}
