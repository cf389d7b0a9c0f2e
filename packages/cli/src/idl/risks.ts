/**
 * The changes of a `.proto` or `.thrift` that may lose or alter a value, although both versions are compatible. Each
 * line starts with a field's path, says what happens to an old client's call, and then how to avoid that.
 */
import { pathOf } from "./breaks.ts";
import type { Numbered } from "./names.ts";

/** Warns of each old field of `owner` that a contract ignores, if it uses a new one, as once an alias is deleted. */
export function possibleRenames(owner: string, old: readonly Numbered[], used: readonly Numbered[]): string[] {
  const gained = withoutNumbersOf(used, old).map(({ name, number }) => `${name} = ${number}`);
  if (gained.length === 0) return [];
  return withoutNumbersOf(old, used).map(
    (field) =>
      `${pathOf(owner, field)}: is not in the contract, which gained ${gained.join(", ")}. If that is a rename, ` +
      "the value is lost in old clients' calls. Restore the file, and keep the old name, or an alias for it",
  );
}

/** Warns of each case that a reply's union has gained. Protobuf and Thrift ignore the fallback of a union. */
export function newCases(owner: string, old: readonly Numbered[], used: readonly Numbered[]): string[] {
  // Old clients skip a union that is new as a whole.
  if (old.length === 0) return [];
  return withoutNumbersOf(used, old).map(
    (field) =>
      `${pathOf(owner, field)}: is a new case, so old Pipit clients reject the reply or get no value, even if their ` +
      "union has a fallback. Add an optional field instead, or send the case only once no old client remains",
  );
}

/** Warns that the file declares another default for the field at `path`. */
export function changedDefault(path: string): string {
  return `${path}: its default changed, so old clients and the server disagree on an omitted value. Restore the default`;
}

function withoutNumbersOf(fields: readonly Numbered[], others: readonly Numbered[]): Numbered[] {
  return fields.filter(({ number }) => !others.some((other) => other.number === number));
}
