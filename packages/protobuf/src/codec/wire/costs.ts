/**
 * Estimates the memory of a decoded message. An empty message takes two bytes on the wire, but becomes an object with a
 * property or list per member, so without a budget a short input could exhaust memory.
 */
import { budgetPerByte } from "@pipit/formats/internal";
import { chargeMemory, decodedSize, heavyWords, objectWords } from "@pipit/codec/internal";
import type { MapPlan, MemberPlan, MessagePlan } from "../../match/plan.ts";
import { Wire } from "./wire-type.ts";

/** The size in machine words up to which an empty decoded message is not deducted from the memory budget. */
const freeCost = 2 * budgetPerByte;

const costs = /* @__PURE__ */ new WeakMap<MessagePlan, number>();

/** Estimates an empty decoded message's size in machine words, for the decoder's memory budget. 0 if it is small. */
export function costOf(plan: MessagePlan): number {
  let cost = costs.get(plan);
  if (cost === undefined) {
    cost = plan.members.reduce((sum, member) => sum + costOfAbsent(member), 0);
    if (cost <= freeCost) cost = 0;
    costs.set(plan, cost);
  }
  return cost;
}

/** Estimates the memory, in machine words, of the value that an absent field decodes to, such as an empty list. */
function costOfAbsent(member: MemberPlan): number {
  if (member.makeDefault !== undefined) return 8;
  if (member.absent !== "refused" || member.kind === "field" || member.kind === "oneof") return 1;
  if (member.container === "array") return 5;
  return member.container === "record" ? 8 : 24;
}

/** The machine words of a decoded map without its entries. */
export function emptyMapWords({ container }: MapPlan): number {
  return container === "map" ? heavyWords : objectWords;
}

/** Throws if the packed list in `bytes[start … end)` exceeds the limit on the decoded size, before it is allocated. */
export function checkPackedSize(bytes: Uint8Array, start: number, end: number, wire: number): void {
  if (end - start <= decodedSize.wordsLeft) return;
  let count = 0;
  if (wire !== Wire.varint) count = (end - start) / (wire === Wire.fixed32 ? 4 : 8);
  else for (let i = start; i < end; i++) if ((bytes[i] as number) < 128) count++;
  if (count > decodedSize.wordsLeft) chargeMemory(count);
}
