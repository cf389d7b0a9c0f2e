// Tested in test/integration/validation/reply-input.test.ts.
import type { FieldOutline, Outline } from "@pipit/codec/internal";
import { scalarOutline } from "@pipit/formats/internal";
import { isZeroIfAbsent } from "./nodes/fields.ts";
import { enumNode, scalarNode } from "./nodes/scalars.ts";
import type { MemberPlan, ValuePlan } from "../match/plan.ts";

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
    Object.assign(outline, outlineOfMembers(plan, known));
  }
  return outline;
}

function outlineOfMembers(plan: Plan, known: Map<Plan, Outline>): Outline {
  if (plan.kind === "list" || plan.kind === "map") return { items: outlineOf(plan.value, known) };
  if (plan.kind === "oneof") return { cases: new Map(plan.cases.map((one) => [one.tag, outlineOf(one.value, known)])) };
  if (plan.kind !== "message") return {};
  return {
    fields: new Map(plan.members.map((one) => [one.name, { of: outlineOf(one, known), forNull: forNull(one) }])),
  };
}

function forNull(member: MemberPlan): FieldOutline["forNull"] {
  if (member.mayBeOmitted !== true) return undefined;
  if (member.absent === "undefined") return () => undefined;
  if (member.kind === "list") return () => [];
  if (member.kind === "map") return () => (member.container === "map" ? new Map() : {});
  if (member.kind === "oneof") return undefined;
  const { value } = member;
  if (!isZeroIfAbsent(member) || (value.kind !== "scalar" && value.kind !== "enum")) return member.makeDefault;
  const node = value.kind === "scalar" ? scalarNode(value) : enumNode(value);
  return () => node.zero();
}
