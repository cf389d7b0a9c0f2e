import { expected } from "../bytes/fault.ts";

/** The strings of an enumeration, each with its number on the wire. */
export interface EnumChoices {
  readonly choices: readonly { readonly name: string; readonly number: number }[];
}

/** The numbers of an enum by name, and the names by number. */
export function tablesOf({ choices }: EnumChoices): { numbers: Map<string, number>; names: Map<number, string> } {
  const numbers = new Map(choices.map(({ name, number }) => [name, number]));
  const names = new Map(choices.map(({ name, number }) => [number, name]).reverse() as [number, string][]);
  return { numbers, names };
}

/** Returns the wire number of the enum value named `value`. Throws if the enum has no such name. */
export function numberOf(numbers: ReadonlyMap<string, number>, value: unknown): number {
  const number = numbers.get(value as string);
  if (number !== undefined) return number;
  expected(`one of ${[...numbers.keys()].join(", ")}`, value, typeof value === "string" ? "variant" : "type");
}
