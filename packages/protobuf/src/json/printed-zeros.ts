import { isZeroIfAbsent } from "../codec/nodes/fields.ts";
import { matchMessage } from "../match/match-message.ts";
import type { MemberPlan, ValuePlan } from "../match/plan.ts";
import type { ProtoMessage } from "../proto/model/proto.ts";

/** The contract type whose values are converted to and from ProtoJSON. */
export interface JsonContract {
  /** A codec or a Standard Schema. */
  readonly type: unknown;
  /** Whether to print the zeros and empty lists that ProtoJSON usually omits, as the contract's own JSON does. */
  readonly printsZeros?: boolean | undefined;
}

/**
 * The fields without presence whose zero is printed, by message name and field number: `if set` for a field that is
 * optional in the contract, and `always` for a field whose absence means zero.
 */
export type PrintedZeros = ReadonlyMap<string, ReadonlyMap<number, "if set" | "always">>;

/** Finds the fields whose zero is printed, in `message` and in the messages that it contains. */
export function printedZerosOf({ type, printsZeros }: JsonContract, message: ProtoMessage): PrintedZeros {
  const zeros = new Map<string, Map<number, "if set" | "always">>();
  const plans = new Set<ValuePlan>([matchMessage(type, message, "").plan]);
  for (const plan of plans) {
    if (plan.kind !== "message") continue;
    const fields = zeros.get(plan.name) ?? new Map<number, "if set" | "always">();
    zeros.set(plan.name, fields);
    for (const member of plan.members) {
      for (const { value } of member.kind === "oneof" ? member.cases : [member]) plans.add(value);
      if (member.kind === "oneof" || (member.kind === "field" && member.presence !== "implicit")) continue;
      // If two structs match one message, an optional field of either must be able to stay absent.
      if (!isEmptyIfAbsent(member)) fields.set(member.number, "if set");
      else if (printsZeros === true && !fields.has(member.number)) fields.set(member.number, "always");
    }
  }
  return zeros;
}

function isEmptyIfAbsent(member: MemberPlan): boolean {
  if (member.kind === "field") return isZeroIfAbsent(member);
  return member.absent === "refused" || member.makeDefault !== undefined;
}
