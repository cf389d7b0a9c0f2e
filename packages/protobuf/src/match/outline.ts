// Tested in test/integration/validation/reply-input.test.ts.
import { type FieldOutline, type Outline, scalarOutline } from "@pipit/codec/internal";
import type { MemberPlan, ValuePlan } from "./plan.ts";

type Plan = ValuePlan | MemberPlan;

/** Returns the outline of a value whose type is inferred from the `.proto`. */
export function outlineOf(plan: Plan | undefined, known: Map<Plan, Outline> = new Map()): Outline {
  if (plan === undefined) return {};
  if (plan.kind === "scalar" || plan.kind === "duration") return scalarOutline(plan.type);
  if (plan.kind === "field") return outlineOf(plan.value, known);
  if (plan.kind === "message" && plan.form === "value") return outlineOf(plan.members[0], known);
  let outline = known.get(plan);
  if (outline === undefined) {
    known.set(plan, (outline = {}));
    Object.assign(outline, partsOf(plan, known));
  }
  return outline;
}

function partsOf(plan: Plan, known: Map<Plan, Outline>): Outline {
  if (plan.kind === "list" || plan.kind === "map") return { items: outlineOf(plan.value, known) };
  if (plan.kind === "oneof") return { cases: new Map(plan.cases.map((one) => [one.tag, outlineOf(one.value, known)])) };
  if (plan.kind !== "message") return {};
  return { fields: new Map(plan.members.map((one) => [one.name, { of: outlineOf(one, known), nullAs: nullAs(one) }])) };
}

function nullAs({ mayBeOmitted, absent }: MemberPlan): FieldOutline["nullAs"] {
  if (mayBeOmitted !== true) return undefined;
  return absent === "undefined" ? "absent" : "zero";
}
