import type { ThriftEnum, ThriftStruct, ThriftType } from "./model.ts";

/** Formats a type as Thrift writes it: `map<string, list<Order>>`. `nameOf` provides struct and enum names. */
export function describeType(
  type: ThriftType,
  nameOf: (declared: ThriftStruct | ThriftEnum) => string = ({ name }) => name,
): string {
  if (typeof type === "string") return type;
  switch (type.kind) {
    case "list":
    case "set":
      return `${type.kind}<${describeType(type.of, nameOf)}>`;
    case "map":
      return `map<${describeType(type.key, nameOf)}, ${describeType(type.of, nameOf)}>`;
    default:
      return nameOf(type);
  }
}

/** A type's name after the path of its file: `shared/money.Amount` for `Amount` in `shared/money.thrift`. */
export function qualifiedName({ file, name }: ThriftStruct | ThriftEnum): string {
  return `${file.replace(/\.[^./]*$/, "")}.${name}`;
}
