/** Breaking-change rules that Protobuf and Thrift share. Each function returns one line per finding. */
import type { Numbered } from "./names.ts";

/** The IDL-specific rules for the fields of a type or the values of an enum. `path` looks like `Order.id = 1`. */
interface MemberRules<Member> {
  /** Finds the member of the new version that has the same name. */
  readonly namesake: (member: Member) => Member | undefined;
  /** Checks a member whose number is no longer in use. */
  readonly removed: (path: string, member: Member) => readonly string[];
  /** Checks a member against `next`, which has its number in the new version. */
  readonly kept: (path: string, member: Member, next: Member, isRenamed: boolean) => readonly string[];
}

/** Compares two versions of the fields or enum values of the type `owner`, by number. */
export function memberBreaks<Member extends Numbered>(
  owner: string,
  old: readonly Member[],
  now: readonly Member[],
  rules: MemberRules<Member>,
): string[] {
  // Reversed, so that the first of several aliases wins.
  const byNumber = new Map(now.map((member) => [member.number, member] as const).reverse());
  return old.flatMap((member) => {
    const path = pathOf(owner, member);
    const [next, namesake] = [byNumber.get(member.number), rules.namesake(member)];
    if (namesake !== undefined && namesake.number !== member.number) {
      return [`${path}: its number is now ${namesake.number}. Old clients read and write ${member.number}`];
    }
    return next === undefined ? rules.removed(path, member) : rules.kept(path, member, next, namesake === undefined);
  });
}

/** Formats a field or enum value for a finding: `Order.id = 1`. */
export function pathOf(owner: string, { name, number }: Numbered): string {
  return `${owner}.${name} = ${number}`;
}

/** Returns `[finding]` if the condition holds, and otherwise no finding. */
export function when(condition: boolean, finding: string): string[] {
  return condition ? [finding] : [];
}

/** The texts of findings, given the path of the field or enum value. */
export const findings = {
  unreserved: (path: string, remedy: string): string => `${path} was removed but not reserved. ${remedy}`,
  renamed: (path: string, name: string): string =>
    `${path}: was renamed to ${name}, which breaks regenerated client code`,
  madeRequired: (path: string): string => `${path}: is now required, and old clients may not send it`,
  addedRequired: (path: string): string => `${path}: is new and required, and old clients do not send it`,
  unsent: (path: string): string =>
    `${path}: is new, and old clients do not send it. Make it optional in the contract, or give it a default there`,
} as const;
