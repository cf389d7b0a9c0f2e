/**
 * Estimates the memory of a decoded message. An empty message takes two bytes on the wire, but becomes an object with a
 * property or list per member, so without a budget a short input could exhaust memory.
 */
import { budgetPerByte } from "@pipit/codec/internal";
import type { MemberPlan, MessagePlan } from "../../match/plan.ts";

/** The memory, in machine words, that a nested message may use uncharged: the allowance for its two-byte header. */
const freeCost = 2 * budgetPerByte;

const costs = /* @__PURE__ */ new WeakMap<MessagePlan, number>();

/** Estimates the machine words that an empty decoded message uses. 0 if its encoded size always allows that much. */
export function costOf(plan: MessagePlan): number {
  let cost = costs.get(plan);
  if (cost === undefined) {
    cost = plan.members.reduce((sum, member) => sum + costOfAbsent(member), 0);
    if (cost <= freeCost) cost = 0;
    costs.set(plan, cost);
  }
  return cost;
}

/** Estimates the machine words that an absent field uses when decoded. V8 gives each `Map` and `Set` a hash table. */
function costOfAbsent(member: MemberPlan): number {
  if (member.makeDefault !== undefined) return 8;
  if (member.absent !== "refused" || member.kind === "field" || member.kind === "oneof") return 1;
  if (member.container === "array") return 5;
  return member.container === "record" ? 8 : 24;
}
