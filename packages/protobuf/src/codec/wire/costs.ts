/**
 * Estimates the memory of a decoded message. An empty message takes two bytes on the wire, but becomes an object with a
 * property or list per member, so without a budget a short input could exhaust memory.
 */
import { budgetPerByte } from "@pipit/codec/internal";
import type { MemberPlan, MessagePlan } from "../../match/plan.ts";

/** Costs up to this amount are covered by the two bytes that every nested message takes. */
const freeCost = 2 * budgetPerByte;

const costs = /* @__PURE__ */ new WeakMap<MessagePlan, number>();

/** The memory of an empty message in machine words, or 0 if its own bytes always cover it. */
export function costOf(plan: MessagePlan): number {
  let cost = costs.get(plan);
  if (cost === undefined) {
    cost = plan.members.reduce((sum, member) => sum + costOfAbsent(member), 0);
    if (cost <= freeCost) cost = 0;
    costs.set(plan, cost);
  }
  return cost;
}

/** The machine words that an absent member takes. V8 allocates a hash table for each `Map` and `Set`. */
function costOfAbsent(member: MemberPlan): number {
  if (member.makeDefault !== undefined) return 8;
  if (member.absent !== "refused" || member.kind === "field" || member.kind === "oneof") return 1;
  if (member.container === "array") return 5;
  return member.container === "record" ? 8 : 24;
}
