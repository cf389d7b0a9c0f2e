/** Cached facts about a struct's members, shared by the interpreter and the code generator. */
import { MemberLayout, tablesOf } from "@pipit/codec/internal";
import type { EnumPlan, MemberPlan, StructPlan } from "../../match/plan.ts";
import { memoize } from "./memoize.ts";

/** A member and its index in the plan. */
export interface IndexedMember {
  readonly member: MemberPlan;
  readonly index: number;
}

/** The members sorted by field id, which is the write order. */
export const inOrder: (plan: StructPlan) => readonly IndexedMember[] = /* @__PURE__ */ memoize(({ members }) =>
  members.map((member, index) => ({ member, index })).sort((a, b) => a.member.id - b.member.id),
);

/** The members by field id. */
export const byId: (plan: StructPlan) => ReadonlyMap<number, IndexedMember> = /* @__PURE__ */ memoize(
  (plan) => new Map(inOrder(plan).map((placed) => [placed.member.id, placed])),
);

/** The members by their names. */
export const byName: (plan: StructPlan) => ReadonlyMap<string, MemberPlan> = /* @__PURE__ */ memoize(
  ({ members }) => new Map(members.map((member) => [member.name, member])),
);

/** The numbers of an enum by name, and the names by number. */
export const enumTables: (plan: EnumPlan) => ReturnType<typeof tablesOf> = /* @__PURE__ */ memoize(tablesOf);

/** Converts between a struct's contract value and its member values. */
export const layoutOf: (plan: StructPlan) => MemberLayout = /* @__PURE__ */ memoize((plan) => new MemberLayout(plan));

/** The machine words that the absent members of a struct take. A one-byte struct may have many members. */
export const costOf: (plan: StructPlan) => number = /* @__PURE__ */ memoize(({ members }) =>
  members.reduce((sum, { absent, makeDefault }) => {
    return sum + (makeDefault !== undefined ? 8 : absent === "null" ? 1 : 0);
  }, 0),
);

/** The machine words of an empty `Map` or `Set`, for which V8 allocates a hash table. */
export const tableCost = 24;
