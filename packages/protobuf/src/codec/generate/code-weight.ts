import { codeWeights } from "@pipit/formats/internal";
import type { MemberPlan } from "../../match/plan.ts";

/** Estimates what the generated code for a field or oneof costs V8's optimizer, relative to that of a scalar field. */
export function codeWeightOf(member: MemberPlan): number {
  return member.kind === "oneof" ? member.cases.length * codeWeights.unionCase : codeWeights[member.kind];
}
