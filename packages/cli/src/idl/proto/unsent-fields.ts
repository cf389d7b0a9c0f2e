/** Which new fields a contract demands, though clients that have an older `.proto` do not send them. */
import { matchService, type MethodPlan, type Proto } from "@pipit/protobuf";
import type { Service } from "@pipit/core";
import { unsentText } from "../unsent-text.ts";

type ValuePlan = MethodPlan["request"];

/** New fields of requests that have no meaning when they are absent. Fields that are `required` break other servers, too, and are found without a contract. */
export function unsentFields(contracts: readonly Service[], old: Proto, now: Proto): readonly string[] {
  const found = new Set<string>();
  const seen = new Set<ValuePlan>();
  const visit = (plan: ValuePlan): void => {
    if (plan.kind !== "message" || seen.has(plan)) return;
    seen.add(plan);
    const type = old.types.get(plan.name);
    // Who does not know the message does not send it.
    if (type?.kind !== "message") return;
    const isNew = (number: number): boolean => !type.fields.some((field) => field.number === number);
    for (const member of plan.members) {
      const isDemanded = member.absent === "refused" && member.makeDefault === undefined;
      if (member.kind === "oneof") {
        if (isDemanded && member.cases.every(({ number }) => isNew(number)))
          found.add(unsentText(`${plan.name}.${member.name}`));
        for (const { value } of member.cases) visit(value);
      } else {
        const isNeeded = isDemanded && member.kind === "field" && member.presence === "explicit";
        if (isNeeded && isNew(member.number)) found.add(unsentText(`${plan.name}.${member.name} = ${member.number}`));
        visit(member.value);
      }
    }
  };
  for (const contract of contracts)
    for (const { request } of matchService(contract, now).plan?.methods.values() ?? []) visit(request);
  return [...found];
}
