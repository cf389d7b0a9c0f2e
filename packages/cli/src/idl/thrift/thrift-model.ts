import type { ThriftEnum, ThriftField, ThriftStruct, ThriftType } from "@pipit/thrift";
import { describeType } from "@pipit/thrift/internal";

/** A type that has a declaration in a `.thrift` file. */
export type DeclaredType = ThriftStruct | ThriftEnum;

/** The declared types that the fields of a type use, including the elements of containers. */
export function typesUsedBy(type: DeclaredType): readonly DeclaredType[] {
  return type.kind === "enum" ? [] : type.fields.flatMap((field) => declaredIn(field.type));
}

/** The declared types in a type expression: `Line` in `list<Line>`. */
export function declaredIn(type: ThriftType | "void"): readonly DeclaredType[] {
  if (typeof type === "string") return [];
  if ("name" in type) return [type];
  return [...(type.kind === "map" ? declaredIn(type.key) : []), ...declaredIn(type.of)];
}

/** Formats a field in Thrift syntax: `4: string note`. */
export function describeField({ id, type, name }: ThriftField): string {
  return `${id}: ${describeType(type)} ${name}`;
}
