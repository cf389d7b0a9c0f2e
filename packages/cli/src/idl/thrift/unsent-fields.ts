/** Which new fields a contract demands, though clients that have an older `.thrift` do not send them. */
import { matchService, type MethodPlan, type Thrift, type ThriftField } from "@pipit/thrift";
import { functionsOf } from "@pipit/thrift/internal";
import type { Service } from "@pipit/core";
import { unsentText } from "../unsent-text.ts";

type StructPlan = MethodPlan["request"];
type ValuePlan = StructPlan["members"][number]["value"];

/** New fields and arguments that have no default. Those that are `required` break other servers, too, and are found without a contract. */
export function unsentFields(contracts: readonly Service[], old: Thrift, now: Thrift): readonly string[] {
  const found = new Set<string>();
  const seen = new Set<ValuePlan>();
  const structs = old.files.flatMap(({ types }) => types).filter((type) => type.kind !== "enum");
  const visitMembers = ({ members }: StructPlan, known: readonly ThriftField[], owner: string): void => {
    for (const { name, id, value, absent, isRequired, makeDefault } of members) {
      const isDemanded = absent === "refused" && makeDefault === undefined && !isRequired;
      if (isDemanded && !known.some((field) => field.id === id)) found.add(unsentText(`${owner}.${name} = ${id}`));
      visit(value);
    }
  };
  const visit = (plan: ValuePlan): void => {
    if (seen.has(plan)) return;
    seen.add(plan);
    if (plan.kind === "list") visit(plan.item);
    else if (plan.kind === "map") for (const part of [plan.key, plan.value]) visit(part);
    else if (plan.kind === "struct") {
      const known = structs.filter(({ name }) => name === plan.name);
      // Who does not know the struct does not send it.
      if (known.length > 0)
        visitMembers(
          plan,
          known.flatMap(({ fields }) => fields),
          plan.name,
        );
    }
  };
  for (const contract of contracts) {
    const plan = matchService(contract, now).plan;
    const service = old.files.flatMap(({ services }) => services).find(({ name }) => name === plan?.service.name);
    for (const { function: called, request } of plan?.methods.values() ?? []) {
      const known = service && functionsOf(service).find(({ name }) => name === called.name);
      if (known !== undefined) visitMembers(request, known.arguments, `${service?.name}.${known.name}`);
    }
  }
  return [...found];
}
