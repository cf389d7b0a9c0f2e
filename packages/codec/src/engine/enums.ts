import { expected } from "../bytes/fault.ts";

/** The strings of an enumeration, each with its number on the wire. */
export interface EnumChoices {
  readonly choices: readonly { readonly name: string; readonly number: number }[];
  /** Whether numbers without a name are read and written as numbers. */
  readonly isOpen?: boolean | undefined;
}

/** The numbers of an enum by name, and the names by number. */
export function tablesOf({ choices }: EnumChoices): { numbers: Map<string, number>; names: Map<number, string> } {
  const numbers = new Map(choices.map(({ name, number }) => [name, number]));
  const names = new Map(choices.map(({ name, number }) => [number, name]).reverse() as [number, string][]);
  return { numbers, names };
}

/** Returns the wire number of the enum value named `value`, or of a number if `isOpen`. Throws for other values. */
export function numberOf(numbers: ReadonlyMap<string, number>, value: unknown, isOpen = false): number {
  const number = numbers.get(value as string);
  if (number !== undefined) return number;
  if (isOpen && typeof value === "number" && (value | 0) === value) return value;
  expected(`one of ${[...numbers.keys()].join(", ")}`, value, typeof value === "string" ? "variant" : "type");
}
