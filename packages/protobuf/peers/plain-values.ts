import { choicesOf, propertyName } from "@pipit/formats/internal";
import { inferredMembers } from "../src/match/inferred-schema.ts";
import type { ProtoField, ProtoMessage, ProtoType } from "../src/proto/model/proto.ts";

type Values = Readonly<Record<string, unknown>>;

/** What a message has, in a form that other languages can make too: only fields that are there, by the names of the `.proto`. */
export function plainOf(message: ProtoMessage, value: Values): Values {
  const plain: Record<string, unknown> = {};
  for (const { name, field, cases } of inferredMembers(message)) {
    const given = value[name];
    if (given === undefined) continue;
    if (cases !== undefined) {
      const { type, value: inner } = given as { type: string; value: unknown };
      const chosen = cases.find((one) => propertyName(one.name) === type) as ProtoField;
      plain[chosen.name] = plainValue(chosen.type, inner);
    } else if (field.cardinality === "repeated") {
      const items = (given as unknown[]).map((item) => plainValue(field.type, item));
      if (items.length > 0) plain[field.name] = items;
    } else if (field.cardinality === "map") {
      const pairs = given instanceof Map ? [...(given as Map<unknown, unknown>)] : Object.entries(given as Values);
      const items = pairs.map(([key, item]) => [String(key), plainValue(field.type, item)]);
      if (items.length > 0) plain[field.name] = Object.fromEntries(items);
    } else {
      const one = plainValue(field.type, given);
      if (field.presence !== "implicit" || !zeros.has(one)) plain[field.name] = one;
    }
  }
  return plain;
}

const zeros: ReadonlySet<unknown> = new Set(["#0", "", "0x", false, "double 0000000000000000"]);

function plainValue(type: ProtoType, value: unknown): unknown {
  if (type === "string" || type === "bool") return value;
  if (type === "bytes") return `0x${Buffer.from(value as Uint8Array).toString("hex")}`;
  if (type === "double" || type === "float") {
    if (Number.isNaN(value)) return "double nan";
    const bits = Buffer.alloc(8);
    bits.writeDoubleBE(value as number);
    return `double ${bits.toString("hex")}`;
  }
  if (typeof type === "string") return `#${String(value)}`;
  if (type.kind === "message") return plainOf(type, value as Values);
  return `#${typeof value === "number" ? value : type.values[choicesOf(type).indexOf(value as string)]?.number}`;
}
