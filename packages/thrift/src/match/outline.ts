// Tested in test/integration/validation/reply-input.test.ts.
import type { FieldOutline, Outline } from "@pipit/codec/internal";
import { scalarOutline } from "@pipit/formats/internal";
import type { ValuePlan } from "./plan.ts";

/** Returns the outline of a value whose type is inferred from the `.thrift`. */
export function outlineOf(plan: ValuePlan | undefined, known: Map<ValuePlan, Outline> = new Map()): Outline {
  if (plan === undefined) return {};
  if (plan.kind === "scalar") return scalarOutline(plan.type);
  if (plan.kind === "struct" && plan.form === "value") return outlineOf(plan.members[0]?.value, known);
  let outline = known.get(plan);
  if (outline === undefined) {
    known.set(plan, (outline = {}));
    Object.assign(outline, outlineOfMembers(plan, known));
  }
  return outline;
}

function outlineOfMembers(plan: ValuePlan, known: Map<ValuePlan, Outline>): Outline {
  if (plan.kind === "list") return { items: outlineOf(plan.item, known) };
  if (plan.kind === "map") return { items: outlineOf(plan.value, known) };
  if (plan.kind !== "struct") return {};
  const { form, members } = plan;
  if (form === "union") return { cases: new Map(members.map(({ name, value }) => [name, outlineOf(value, known)])) };
  const fields = members.map(({ name, value, absent }): [string, FieldOutline] => [
    name,
    { of: outlineOf(value, known), forNull: absent === "undefined" ? () => undefined : undefined },
  ]);
  return { fields: new Map(fields) };
}
