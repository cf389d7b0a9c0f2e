/** The default values of `loadThrift`'s contracts. They equal those that `pipit generate` writes as source. */
import { contractRanges, readableChoices, readableNames } from "@pipit/formats/internal";
import type { ThriftScalar, ThriftStruct, ThriftType, ThriftValue } from "./idl/model.ts";

/** The type of decoded `i64` values. */
export type Int64Form = "bigint" | "number" | "string";

type Entries = ReadonlyMap<ThriftValue, ThriftValue>;

/** Converts a value of the file to the decoded value of its type. Undefined if the codec cannot hold it. */
export function loadedDefault(value: ThriftValue, type: ThriftType, int64: Int64Form): unknown {
  if (type === "i64" && int64 === "number") return Number.isSafeInteger(Number(value)) ? Number(value) : undefined;
  if (type === "i64" && int64 === "string") return (value as bigint).toString();
  if (typeof type === "string") return isOutOfRange(value, type) ? undefined : value;
  const convertAll = (values: Iterable<ThriftValue>, of: ThriftType): unknown[] | undefined => {
    const items = Array.from(values, (item) => loadedDefault(item, of, int64));
    return items.includes(undefined) ? undefined : items;
  };
  switch (type.kind) {
    case "enum":
      return readableChoices(type)[type.values.findIndex(({ number }) => number === value)];
    case "list":
    case "set": {
      const items = convertAll(value as readonly ThriftValue[], type.of);
      return type.kind === "set" ? items && new Set(items) : items;
    }
    case "map": {
      const keys = convertAll((value as Entries).keys(), type.key);
      const items = convertAll((value as Entries).values(), type.of);
      const entries = items && keys?.map((key, i) => [key, items[i]] as const);
      return entries && (type.key === "string" ? Object.fromEntries(entries) : new Map(entries));
    }
    default:
      return structDefault(value as Entries, type, int64);
  }
}

/** Whether a value is an integer that its type cannot hold. Thrift's compiler accepts `i32 color = 0xFFFFFFFF`. */
export function isOutOfRange(value: ThriftValue, type: ThriftScalar): boolean {
  const range = type === "i8" || type === "i16" || type === "i32" ? contractRanges[type] : undefined;
  return range !== undefined && ((value as number) < range[0] || (value as number) > range[1]);
}

function structDefault(value: Entries, { kind, fields }: ThriftStruct, int64: Int64Form): unknown {
  const names = readableNames(fields);
  const entries = fields.flatMap((field, i) => {
    // A union has one field, so its default applies only if no field is given.
    const given = value.get(field.name) ?? (kind === "union" && value.size > 0 ? undefined : field.default);
    if (given === undefined && field.requiredness !== "required") return [];
    return [[names[i] as string, given === undefined ? undefined : loadedDefault(given, field.type, int64)] as const];
  });
  if (entries.some(([, item]) => item === undefined)) return undefined;
  if (kind !== "union") return Object.fromEntries(entries);
  const [type, item] = entries[0] ?? ["$unknown", new Uint8Array()];
  return { type, value: item };
}
