import { codeWeights } from "@pipit/formats/internal";
import type { StructPlan, ValuePlan } from "../../match/plan.ts";

/** Estimates what the generated code for each member costs V8's optimizer, relative to that of a scalar field. */
export function codeWeightsOf({ form, members }: StructPlan): number[] {
  const base = form === "union" ? codeWeights.unionCase : codeWeights.field;
  return members.map(({ value }) => base + loopWeightOf(value));
}

/** The further weight of a container. Its loop, and those of the containers in it, are in the struct's function. */
function loopWeightOf(plan: ValuePlan): number {
  if (plan.kind !== "list" && plan.kind !== "map") return 0;
  const inner = plan.kind === "list" ? loopWeightOf(plan.item) : loopWeightOf(plan.key) + loopWeightOf(plan.value);
  return codeWeights[plan.kind] - codeWeights.field + inner;
}
