import { choicesOf, inferredNames } from "@pipit/idl/internal";
import type { ThriftField, ThriftStruct, ThriftType, ThriftValue } from "@pipit/thrift";

/** The default that a `.thrift` gives a field, as an expression. Undefined if there is none, or the contract's type cannot have it. */
export function defaultOf({ type, default: value }: ThriftField): string | undefined {
  if (value === undefined) return undefined;
  const text = expression(value, type);
  if (text === undefined || typeof value !== "object") return text?.replace(/ as const$/, "");
  // Each message gets an object of its own.
  return `() => ${text.startsWith("{") ? `(${text})` : text}`;
}

function expression(value: ThriftValue, type: ThriftType): string | undefined {
  if (value instanceof Uint8Array) return `Uint8Array.of(${value.join(", ")})`;
  if (typeof type === "string") {
    if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? String(value) : undefined;
    if (typeof value === "string") return JSON.stringify(value);
    return Object.is(value, -0) ? "-0" : `${value as number | boolean}`;
  }
  switch (type.kind) {
    case "enum": {
      const index = type.values.findIndex(({ number }) => number === value);
      // Inside a list or an object, TypeScript would take it for any string.
      return `${JSON.stringify(choicesOf(type)[index])} as const`;
    }
    case "list":
    case "set": {
      const [open, close] = type.kind === "list" ? ["[", "]"] : ["new Set([", "])"];
      return joined(
        open,
        (value as readonly ThriftValue[]).map((item) => expression(item, type.of)),
        close,
      );
    }
    case "map": {
      const entries = [...(value as ReadonlyMap<ThriftValue, ThriftValue>)];
      const isRecord = type.key === "string";
      const items = entries.map(([key, item]) => {
        const [name, text] = [expression(key, type.key), expression(item, type.of)];
        if (name === undefined || text === undefined) return undefined;
        return isRecord ? `${name === '"__proto__"' ? `[${name}]` : name}: ${text}` : `[${name}, ${text}]`;
      });
      return isRecord ? joined("{ ", items, " }") : joined("new Map([", items, "])");
    }
    default:
      return structExpression(value as ReadonlyMap<ThriftValue, ThriftValue>, type);
  }
}

function structExpression(
  value: ReadonlyMap<ThriftValue, ThriftValue>,
  { kind, fields }: ThriftStruct,
): string | undefined {
  const names = inferredNames(fields);
  const members = fields.flatMap((field, i) => {
    const given = value.get(field.name) ?? field.default;
    // The contract demands a value, so without one there can be no such object.
    if (given === undefined) return field.requiredness === "optional" ? [] : [undefined];
    const text = expression(given, field.type);
    return [text && (kind === "union" ? `type: "${names[i]}" as const, value: ${text}` : `${names[i]}: ${text}`)];
  });
  return joined("{ ", members, " }");
}

/** Undefined if one of them is. */
function joined(open: string, items: readonly (string | undefined)[], close: string): string | undefined {
  return items.includes(undefined) ? undefined : open + items.join(", ") + close;
}
