import { choicesOf, inferredNames, readableChoices, readableNames } from "@pipit/formats/internal";
import type { ThriftField, ThriftStruct, ThriftType, ThriftValue } from "@pipit/thrift";
import { isOutOfRange } from "@pipit/thrift/internal";
import { type ImportOptions, keyOf, literalOf } from "../contract-writer.ts";

type Entries = ReadonlyMap<ThriftValue, ThriftValue>;

/** The options that decide how a value is written. */
interface Style extends Pick<ImportOptions, "lossless" | "int64"> {
  /** Whether a struct may lack required fields, as Thrift's compiler allows in constants. */
  readonly isPartial?: boolean;
  /** Whether the value is given to a codec, which rejects an integer that is out of range. A constant keeps it. */
  readonly isDefault?: boolean;
}

/** Returns the function that names the fields of a struct, or the functions of a service. */
export function namerOf({ lossless }: Style): typeof inferredNames {
  return lossless ? readableNames : inferredNames;
}

/** Returns the TypeScript source of a field's default. Undefined if it has none, or the codec cannot hold it. */
export function defaultOf({ type, default: value }: ThriftField, style: Style = {}): string | undefined {
  if (value === undefined) return undefined;
  const text = expression(value, type, { ...style, isDefault: true });
  if (text === undefined || typeof value !== "object") return text?.replace(/ as const$/, "");
  // A factory, so that messages do not share one mutable object.
  return `() => ${text.startsWith("{") ? `(${text})` : text}`;
}

/** Returns the sentence that documents the default of a field that may be absent. Empty if it has none. */
export function describeDefault({ type, default: value }: ThriftField, style: Style): string {
  const text = value === undefined ? undefined : expression(value, type, style);
  return text === undefined ? "" : `If absent, its value is ${text.replaceAll('" as const', '"')}.`;
}

/** Returns the TypeScript source of a value. Undefined if the codec of its type cannot hold it. */
export function expression(value: ThriftValue, type: ThriftType, style: Style): string | undefined {
  if (type === "i64" && style.int64 === "bigint") return `${value as bigint}n`;
  if (type === "i64" && style.int64 === "string") return `"${value as bigint}"`;
  if (typeof type === "string" && style.isDefault && isOutOfRange(value, type)) return undefined;
  if (typeof type === "string") return literalOf(value as Parameters<typeof literalOf>[0]);
  switch (type.kind) {
    case "enum": {
      const index = type.values.findIndex(({ number }) => number === value);
      const choice = (style.lossless ? readableChoices : choicesOf)(type)[index];
      // Inside an array or object, TypeScript would widen the literal to `string`.
      return `${JSON.stringify(choice)} as const`;
    }
    case "list":
    case "set": {
      const items = (value as readonly ThriftValue[]).map((item) => expression(item, type.of, style));
      return type.kind === "list" ? joined("[", items, "]") : joined("new Set([", items, "])");
    }
    case "map": {
      const isRecord = type.key === "string";
      const items = [...(value as Entries)].map(([key, item]) => {
        const name = expression(key, type.key, style);
        const text = expression(item, type.of, style);
        if (name === undefined || text === undefined) return undefined;
        return isRecord ? `${name === '"__proto__"' ? `[${name}]` : name}: ${text}` : `[${name}, ${text}]`;
      });
      return isRecord ? joined("{ ", items, " }") : joined("new Map([", items, "])");
    }
    default:
      return structExpression(value as Entries, type, style);
  }
}

function structExpression(value: Entries, { kind, fields }: ThriftStruct, style: Style): string | undefined {
  const names = namerOf(style)(fields);
  const members = fields.flatMap((field, i) => {
    // A union has one field, so its default applies only if no field is given.
    const given = value.get(field.name) ?? (kind === "union" && value.size > 0 ? undefined : field.default);
    // If a field that the contract requires has no value, the struct cannot be represented.
    const isNeeded = style.lossless ? field.requiredness === "required" : field.requiredness !== "optional";
    if (given === undefined) return isNeeded && !style.isPartial ? [undefined] : [];
    const text = expression(given, field.type, style);
    return [
      text &&
        (kind === "union" ? `type: "${names[i]}" as const, value: ${text}` : `${keyOf(names[i] as string)}: ${text}`),
    ];
  });
  const noCase = style.lossless ? 'type: "$unknown" as const, value: new Uint8Array()' : undefined;
  return joined("{ ", kind === "union" && members.length === 0 ? [noCase] : members, " }");
}

/** Returns a comma-separated list between the brackets `open` and `close`, or undefined if any item is undefined. */
function joined(open: string, items: readonly (string | undefined)[], close: string): string | undefined {
  return items.includes(undefined) ? undefined : open + items.join(", ") + close;
}
