import { inferredNames } from "@pipit/idl/internal";
import type { ThriftField, ThriftStruct, ThriftType, ThriftValue } from "@pipit/thrift";
import { choiceOf, literalOf } from "../contract-writer.ts";

type Entries = ReadonlyMap<ThriftValue, ThriftValue>;

/** Returns the TypeScript source of a field's default. Undefined if it has none, or the codec cannot hold it. */
export function defaultOf({ type, default: value }: ThriftField): string | undefined {
  if (value === undefined) return undefined;
  const text = expression(value, type);
  if (text === undefined || typeof value !== "object") return text?.replace(/ as const$/, "");
  // A factory, so that messages do not share one mutable object.
  return `() => ${text.startsWith("{") ? `(${text})` : text}`;
}

function expression(value: ThriftValue, type: ThriftType): string | undefined {
  if (typeof type === "string") return literalOf(value as Parameters<typeof literalOf>[0]);
  switch (type.kind) {
    case "enum":
      // Inside an array or object, TypeScript would widen the literal to `string`.
      return `${choiceOf(type, value)} as const`;
    case "list":
    case "set": {
      const items = (value as readonly ThriftValue[]).map((item) => expression(item, type.of));
      return type.kind === "list" ? joined("[", items, "]") : joined("new Set([", items, "])");
    }
    case "map": {
      const isRecord = type.key === "string";
      const items = [...(value as Entries)].map(([key, item]) => {
        const [name, text] = [expression(key, type.key), expression(item, type.of)];
        if (name === undefined || text === undefined) return undefined;
        return isRecord ? `${name === '"__proto__"' ? `[${name}]` : name}: ${text}` : `[${name}, ${text}]`;
      });
      return isRecord ? joined("{ ", items, " }") : joined("new Map([", items, "])");
    }
    default:
      return structExpression(value as Entries, type);
  }
}

function structExpression(value: Entries, { kind, fields }: ThriftStruct): string | undefined {
  const names = inferredNames(fields);
  const members = fields.flatMap((field, i) => {
    const given = value.get(field.name) ?? field.default;
    // If a field that the contract requires has no value, the struct cannot be represented.
    if (given === undefined) return field.requiredness === "optional" ? [] : [undefined];
    const text = expression(given, field.type);
    return [text && (kind === "union" ? `type: "${names[i]}" as const, value: ${text}` : `${names[i]}: ${text}`)];
  });
  return joined("{ ", members, " }");
}

/** Returns a comma-separated list between the brackets `open` and `close`, or undefined if any item is undefined. */
function joined(open: string, items: readonly (string | undefined)[], close: string): string | undefined {
  return items.includes(undefined) ? undefined : open + items.join(", ") + close;
}
