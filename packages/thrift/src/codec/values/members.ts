/** Cached lookup tables for a struct's fields, shared by the Thrift interpreter and the code generator. */
import { boxedWords, tablesOf } from "@pipit/codec/internal";
import { MemberLayout } from "@pipit/formats/internal";
import type { EnumPlan, MemberPlan, ScalarPlan, StructPlan } from "../../match/plan.ts";
import { memoize } from "./memoize.ts";

/** A struct field, with its index in the contract's order of fields. */
export interface IndexedMember {
  readonly member: MemberPlan;
  readonly index: number;
}

/** Returns a struct's fields sorted by field id, which is the order in which they are written. Cached. */
export const inOrder: (plan: StructPlan) => readonly IndexedMember[] = /* @__PURE__ */ memoize(({ members }) =>
  members.map((member, index) => ({ member, index })).sort((a, b) => a.member.id - b.member.id),
);

/** Returns a cached map of a struct's fields, keyed by Thrift field id. */
export const byId: (plan: StructPlan) => ReadonlyMap<number, IndexedMember> = /* @__PURE__ */ memoize(
  (plan) => new Map(inOrder(plan).map((placed) => [placed.member.id, placed])),
);

/** Returns a cached map of a struct's fields or a union's cases, keyed by their names in the contract. */
export const byName: (plan: StructPlan) => ReadonlyMap<string, MemberPlan> = /* @__PURE__ */ memoize(
  ({ members }) => new Map(members.map((member) => [member.name, member])),
);

/** Returns the cached lookup tables of an enum: numbers by name, and names by number. */
export const enumTables: (plan: EnumPlan) => ReturnType<typeof tablesOf> = /* @__PURE__ */ memoize(tablesOf);

/** Returns the cached helper that splits a struct's contract value into field values, and assembles it from them. */
export const layoutOf: (plan: StructPlan) => MemberLayout = /* @__PURE__ */ memoize(
  (plan) => new MemberLayout({ ...plan, isStrict: plan.keepsUnknown }),
);

/** Estimates the size in machine words of a decoded struct's default values, for the decoder's memory limit. */
export const costOf: (plan: StructPlan) => number = /* @__PURE__ */ memoize(({ members }) =>
  members.reduce((sum, { absent, makeDefault }) => {
    return sum + (makeDefault !== undefined ? 8 : absent === "null" ? 1 : 0);
  }, 0),
);

/** The estimated memory of an empty `Map` or `Set` in machine words. V8 allocates a hash table for each. */
export const tableCost = 24;

/** Estimates a decoded scalar's heap size in machine words, for the memory limit. Strings count when they are read. */
export function scalarWords({ wire, type }: ScalarPlan): number {
  return wire === "string" || wire === "double" ? 0 : boxedWords(type);
}
