import { absentValue, choiceOf, convertDefault } from "@pipit/formats/internal";
import { chargedDefault, fail, Fault, maxDateMs } from "@pipit/codec/internal";
import type { ThriftField, ThriftList, ThriftMap, ThriftStruct, ThriftType, ThriftValue } from "../idl/model.ts";
import type { MemberPlan, StructPlan, ValuePlan } from "./plan.ts";

/**
 * Returns a factory that creates the field's default anew, in the contract's type. Undefined if it has none. The factory
 * throws if the default is outside that type, as decoding does if a peer sends the same value.
 *
 * @param isInferred whether the type is inferred from the file. A struct then lacks the fields that the default does not
 *   set, and a validator decides whether it needs them
 */
export function defaultMaker(
  field: Pick<ThriftField, "default" | "type">,
  plan: ValuePlan,
  isInferred: boolean,
): MemberPlan["makeDefault"] {
  const { default: value, type } = field;
  return value === undefined ? undefined : chargedDefault(() => convert(value, type, plan, isInferred));
}

/** Calls a factory of {@link defaultMaker}. Undefined if there is none, or the contract's type cannot hold the default. */
export function valueIfValid(makeFileDefault: MemberPlan["makeDefault"]): unknown {
  try {
    return makeFileDefault?.();
  } catch (error) {
    if (error instanceof Fault) return undefined;
    throw error;
  }
}

function convert(value: ThriftValue, type: ThriftType, plan: ValuePlan, isInferred: boolean): unknown {
  switch (plan.kind) {
    case "scalar":
      if (plan.type === "bytes" && typeof value === "string") return new TextEncoder().encode(value);
      if (plan.type === "string" && value instanceof Uint8Array) return new TextDecoder().decode(value);
      return plan.type === "date" ? convertDate(Number(value)) : convertDefault(value, plan.type);
    case "enum":
      return choiceOf(value, plan);
    case "list": {
      const items = (value as readonly ThriftValue[]).map((item) =>
        convert(item, (type as ThriftList).of, plan.item, isInferred),
      );
      if (plan.container === "array") return items;
      if (plan.container === "set") return new Set(items);
      const Container = globalThis[plan.container] as unknown as new (items: readonly unknown[]) => unknown;
      return new Container(items);
    }
    case "map": {
      const map = type as ThriftMap;
      const entries = Array.from(value as ReadonlyMap<ThriftValue, ThriftValue>, ([key, item]) => {
        return [convert(key, map.key, plan.key, isInferred), convert(item, map.of, plan.value, isInferred)] as const;
      });
      return plan.container === "map" ? new Map(entries) : Object.fromEntries(entries);
    }
    case "struct":
      return convertStruct(value as ReadonlyMap<ThriftValue, ThriftValue>, type as ThriftStruct, plan, isInferred);
  }
}

function convertDate(ms: number): Date {
  return Math.abs(ms) <= maxDateMs
    ? new Date(ms)
    : fail("range", "is missing, and the file's default is no valid date");
}

function convertStruct(
  value: ReadonlyMap<ThriftValue, ThriftValue>,
  type: ThriftStruct,
  plan: StructPlan,
  isInferred: boolean,
): unknown {
  const valueOf = (member: MemberPlan): unknown => {
    const field = type.fields.find(({ id }) => id === member.id);
    const given = field && value.get(field.name);
    if (given !== undefined && field !== undefined) return convert(given, field.type, member.value, isInferred);
    return isInferred ? member.makeDefault?.() : absentValue(member);
  };
  const members = plan.members.map((member) => [member.name, valueOf(member)] as const);
  switch (plan.form) {
    case "value":
      return members[0]?.[1];
    case "tuple":
      return members.map(([, item]) => item);
    case "union": {
      const [tag, item] = members.find(([, one]) => one !== undefined) ?? [];
      if (tag === undefined) fail("variant", `is missing, and the file's default is an unknown case of ${plan.name}`);
      return { type: tag, value: item };
    }
    case "object":
      return Object.fromEntries(members.filter(([, item]) => item !== undefined));
  }
}
