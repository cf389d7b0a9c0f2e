import { choicesOf, propertyName } from "@pipit/formats/internal";
import { below, pick, type Random } from "../../../codec/fuzz/support/random.ts";
import { inferredLeaves, inferredMembers } from "../../src/match/inferred-schema.ts";
import type { ProtoMessage, ProtoType } from "../../src/proto/model/proto.ts";
import { randomScalar } from "./random-message.ts";

/** A random value of a message, as it is without a contract. */
export function randomValue(random: Random, message: ProtoMessage, depth = 0): Readonly<Record<string, unknown>> {
  const one = (type: ProtoType): unknown => {
    if (typeof type === "string") {
      const leaf = inferredLeaves[type] as Parameters<typeof randomScalar>[2];
      return randomScalar(random, type, leaf === "int" || leaf === "uint" ? "integer" : leaf);
    }
    return type.kind === "enum" ? pick(random, choicesOf(type)) : randomValue(random, type, depth + 1);
  };
  const some = (type: ProtoType): unknown[] =>
    Array.from({ length: depth > 2 ? 0 : below(random, 4) }, () => one(type));
  const entries = inferredMembers(message).map(({ name, field, cases, isOptional }) => {
    const { cardinality, type, mapKey } = field;
    if (cardinality === "repeated") return [name, some(type)];
    if (mapKey !== undefined) {
      const pairs = some(type).map((value) => [one(mapKey), value] as const);
      return [name, mapKey === "string" ? Object.fromEntries(pairs) : new Map(pairs)];
    }
    if (isOptional && below(random, depth > 2 ? 1 : 3) === 0) return [name, undefined];
    if (cases === undefined) return [name, one(type)];
    const chosen = pick(random, cases);
    return [name, { type: propertyName(chosen.name), value: one(chosen.type) }];
  });
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}
