/**
 * What a message takes in memory beyond its own size. An empty message has two bytes on the wire, and becomes an object with a property for
 * each member, some of them lists: without a limit, a short message could fill the memory.
 */
import { budgetPerByte } from "@pipit/codec/internal";
import type { MemberPlan, MessagePlan } from "../../match/plan.ts";

/** Messages that cost less than this are paid for by the two bytes that each of them has at least. */
const freeCost = 2 * budgetPerByte;

const costs = /* @__PURE__ */ new WeakMap<MessagePlan, number>();

/** What an empty message costs; 0 if its own bytes always pay for it. */
export function costOf(plan: MessagePlan): number {
  let cost = costs.get(plan);
  if (cost === undefined) {
    cost = plan.members.reduce((sum, member) => sum + costOfAbsent(member), 0);
    if (cost <= freeCost) cost = 0;
    costs.set(plan, cost);
  }
  return cost;
}

/** How many machine words an absent member takes: V8 makes a table for each `Map` and `Set`. */
function costOfAbsent(member: MemberPlan): number {
  if (member.makeDefault !== undefined) return 8;
  if (member.absent !== "refused" || member.kind === "field" || member.kind === "oneof") return 1;
  if (member.container === "array") return 5;
  return member.container === "record" ? 8 : 24;
}
