import { copyBytes } from "@pipit/codec/internal";
import type { ThriftStruct, ThriftType, ThriftValue } from "../idl/model.ts";
import type { MemberPlan, ScalarPlan, StructPlan, ValuePlan } from "./plan.ts";

/** Makes the default that the `.thrift` gives a field, in the contract's type, and anew each time. Undefined if it gives none. */
export function defaultMaker(
  value: ThriftValue | undefined,
  type: ThriftType,
  plan: ValuePlan,
): (() => unknown) | undefined {
  return value === undefined ? undefined : () => convert(value, type, plan);
}

function convert(value: ThriftValue, type: ThriftType, plan: ValuePlan): unknown {
  switch (plan.kind) {
    case "scalar":
      return convertScalar(value, plan);
    case "enum":
      return plan.choices.find(({ number }) => number === value)?.name ?? plan.fallback;
    case "list": {
      const items = (value as readonly ThriftValue[]).map((item) => convert(item, partOf(type), plan.item));
      if (plan.container === "array") return items;
      if (plan.container === "set") return new Set(items);
      const Container = globalThis[plan.container] as unknown as new (items: readonly unknown[]) => unknown;
      return new Container(items);
    }
    case "map": {
      const entries = Array.from(value as ReadonlyMap<ThriftValue, ThriftValue>, ([key, item]) => {
        return [
          convert(key, (type as { readonly key: ThriftType }).key, plan.key),
          convert(item, partOf(type), plan.value),
        ] as const;
      });
      return plan.container === "map" ? new Map(entries) : Object.fromEntries(entries);
    }
    case "struct":
      return convertStruct(value as ReadonlyMap<ThriftValue, ThriftValue>, type as ThriftStruct, plan);
  }
}

/** The type of what is in a list, a set or a map. */
function partOf(type: ThriftType): ThriftType {
  return (type as { readonly of: ThriftType }).of;
}

function convertScalar(value: ThriftValue, { type }: ScalarPlan): unknown {
  if (value instanceof Uint8Array) return copyBytes(value);
  if (type === "date") return new Date(Number(value));
  if (typeof value !== "bigint" && typeof value !== "number") return value;
  if (type === "u64" || type === "i64") return BigInt(value);
  const isLarge = type === "integer" && !Number.isSafeInteger(Number(value));
  return isLarge ? value : Number(value);
}

function convertStruct(value: ReadonlyMap<ThriftValue, ThriftValue>, type: ThriftStruct, plan: StructPlan): unknown {
  const valueOf = (member: MemberPlan): unknown => {
    const field = type.fields.find(({ id }) => id === member.id);
    const given = field && value.get(field.name);
    return given === undefined || field === undefined
      ? (member.makeDefault?.() ?? (member.absent === "null" ? null : undefined))
      : convert(given, field.type, member.value);
  };
  const members = plan.members.map((member) => [member.name, valueOf(member)] as const);
  switch (plan.form) {
    case "value":
      return members[0]?.[1];
    case "tuple":
      return members.map(([, item]) => item);
    case "union": {
      const [tag, item] = members.find(([, one]) => one !== undefined) ?? [];
      return { type: tag, value: item };
    }
    case "object":
      return Object.fromEntries(members.filter(([, item]) => item !== undefined));
  }
}
