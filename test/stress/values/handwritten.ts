/** Writes `.proto` and `.thrift` files as a person would, without the product's export. */
import { choices, type Field, type Scenario, type Type } from "./model.ts";

type Named = Extract<Type, { kind: "enum" | "object" }>;

/** The default that a file gives a field. No contract has the same one. */
export const fileDefaults: Partial<Record<Type["kind"], string>> = {
  bool: "true",
  int: "9",
  float: "9.5",
  string: '"file"',
};

export function handwrittenProto({ file, part, fields }: Scenario): string {
  const isProto2 = file === "proto2";
  const blocks: string[] = [];
  const scalars = { bool: "bool", int: "int64", float: "double", string: "string" };
  const wrappers: Record<string, string> = { bool: "Bool", int: "Int64", float: "Double", string: "String" };

  function typeOf(type: Type): string {
    if ("of" in type) return type.kind === "list" ? `repeated ${typeOf(type.of)}` : `map<string, ${typeOf(type.of)}>`;
    return type.kind === "enum" || type.kind === "object" ? declare(type) : scalars[type.kind];
  }

  function declare(type: Named): string {
    const lines = type.kind === "object" ? declared(type.fields).map(fieldOf) : [];
    const name = `T${blocks.length}`;
    if (type.kind === "object") blocks.push(`message ${name} { ${lines.join(" ")} }`);
    else
      blocks.push(
        `enum ${name} { ${valuesOf(type)
          .map((value, i) => `${name}_${value} = ${i};`)
          .join(" ")} }`,
      );
    return name;
  }

  function fieldOf({ name, type, declaration }: Field, index: number): string {
    const rest = `${snakeCase(name)} = ${index + 1}`;
    if ("of" in type) {
      const collection = typeOf(type);
      if (declaration !== "wrapper") return `${collection} ${rest};`;
      const wrapper = `T${blocks.length}`;
      blocks.push(`message ${wrapper} { ${collection} value = 1; }`);
      return `${isProto2 ? "optional " : ""}${wrapper} ${rest};`;
    }
    if (declaration === "oneof") return `oneof choice${index} { ${typeOf(type)} ${rest}; }`;
    if (isProto2 && declaration === "required") return `required ${typeOf(type)} ${rest};`;
    const label = isProto2 || declaration === "optional" ? "optional " : "";
    if (declaration === "wrapper" && type.kind in wrappers)
      return `${label}google.protobuf.${wrappers[type.kind]}Value ${rest};`;
    if (declaration === "narrow" && (type.kind === "int" || type.kind === "float"))
      return `${label}${type.kind === "int" ? "int32" : "float"} ${rest};`;
    const preset = isProto2 && declaration === "default" ? fileDefaults[type.kind] : undefined;
    return `${label}${typeOf(type)} ${rest}${preset === undefined ? "" : ` [default = ${preset}]`};`;
  }

  const message = declare({ kind: "object", fields });
  const [request, reply] = part === "request" ? [message, "Ack"] : ["Ack", message];
  return [
    `syntax = "${isProto2 ? "proto2" : "proto3"}"; package t; import "google/protobuf/wrappers.proto";`,
    ...blocks,
    `message Ack { optional bool ok = 1; } service Api { rpc Run(${request}) returns (${reply}); }`,
  ].join("\n");
}

export function handwrittenThrift({ part, fields }: Scenario): string {
  const blocks: string[] = [];
  const scalars = { bool: "bool", int: "i64", float: "double", string: "string" };

  function typeOf(type: Type): string {
    if ("of" in type) return type.kind === "list" ? `list<${typeOf(type.of)}>` : `map<string, ${typeOf(type.of)}>`;
    return type.kind === "enum" || type.kind === "object" ? declare(type) : scalars[type.kind];
  }

  function declare(type: Named): string {
    const lines = type.kind === "object" ? declared(type.fields).map(fieldOf) : valuesOf(type);
    const name = `T${blocks.length}`;
    blocks.push(`${type.kind === "object" ? "struct" : "enum"} ${name} { ${lines.join(", ")} }`);
    return name;
  }

  function fieldOf({ name, type, declaration }: Field, index: number): string {
    const label = declaration === "optional" || declaration === "required" ? `${declaration} ` : "";
    let written = declaration === "narrow" && type.kind === "int" ? "i32" : typeOf(type);
    if (declaration === "wrapper" && type.kind !== "object") {
      blocks.push(`struct T${blocks.length} { 1: ${written} value }`);
      written = `T${blocks.length - 1}`;
    }
    const preset = declaration === "default" ? fileDefaults[type.kind] : undefined;
    return `${index + 1}: ${label}${written} ${snakeCase(name)}${preset === undefined ? "" : ` = ${preset}`}`;
  }

  const message = declare({ kind: "object", fields });
  const [request, reply] = part === "request" ? [message, "Ack"] : ["Ack", message];
  return [
    "namespace * t",
    ...blocks,
    `struct Ack { 1: bool ok } service Api { ${reply} run(1: ${request} request) }`,
  ].join("\n");
}

function declared(fields: readonly Field[]): readonly Field[] {
  return fields.filter(({ declaration }) => declaration !== "missing");
}

function valuesOf({ hasUnspecified }: Extract<Type, { kind: "enum" }>): string[] {
  return [...(hasUnspecified === true ? ["unspecified"] : []), ...choices].map((value) => value.toUpperCase());
}

function snakeCase(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
