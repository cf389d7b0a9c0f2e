import { warnOnce } from "@pipit/codec/internal";
import { choiceOf } from "@pipit/idl/internal";
import type {
  ThriftEnum,
  ThriftField,
  ThriftList,
  ThriftMap,
  ThriftStruct,
  ThriftType,
  ThriftValue,
} from "../idl/model.ts";
import type { ValuePlan } from "./plan.ts";

type Field = Pick<ThriftField, "default" | "type" | "requiredness">;
type Entries = ReadonlyMap<ThriftValue, ThriftValue>;

/** Warns once if the default of the field `name` has an enum value that the contract lacks, and so reads as `undefined`. */
export function warnOfLostDefault(name: string, field: Field, plan: ValuePlan): void {
  // No peer omits a required field, so its default is never read.
  if (field.default === undefined || field.requiredness === "required") return;
  for (const lost of lostValues(field.default, field.type, plan)) {
    warnOnce(
      `The .thrift's default of the field ${name} has ${lost}, which the contract's enumeration lacks, ` +
        "so it becomes undefined. Add that value to the enumeration, or give the field a default in the contract",
    );
  }
}

/** Lists the enum values in a default that the contract cannot represent, as in `Role.ADMIN`. */
function lostValues(value: ThriftValue, type: ThriftType, plan: ValuePlan): readonly string[] {
  switch (plan.kind) {
    case "scalar":
      return [];
    case "enum": {
      if (choiceOf(value, plan) !== undefined) return [];
      const { name, values } = type as ThriftEnum;
      return [`${name}.${values.find(({ number }) => number === value)?.name}`];
    }
    case "list":
      return (value as readonly ThriftValue[]).flatMap((item) => lostValues(item, (type as ThriftList).of, plan.item));
    case "map":
      return [...(value as Entries)].flatMap(([key, item]) => [
        ...lostValues(key, (type as ThriftMap).key, plan.key),
        ...lostValues(item, (type as ThriftMap).of, plan.value),
      ]);
    case "struct":
      return (type as ThriftStruct).fields.flatMap((field) => {
        const given = (value as Entries).get(field.name);
        const member = plan.members.find(({ id }) => id === field.id);
        return given === undefined || member === undefined ? [] : lostValues(given, field.type, member.value);
      });
  }
}
