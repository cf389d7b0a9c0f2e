import { expected } from "../bytes/fault.ts";
import type { Source } from "../engine/source.ts";

/** The strings of an enumeration, each with its number on the wire. */
export interface EnumChoices {
  readonly choices: readonly { readonly name: string; readonly number: number }[];
}

/** Up to this many names are compared one by one, which is faster than a `Map`. */
const maxCompared = 8;

/** Enums whose numbers are all below this have a list of their names, others a `Map`. */
const maxTableSize = 256;

/** Adds the statements that find the number of the name `v`, and returns the variable that holds it. Other values are `bad()`. */
export function findNumber(source: Source, plan: EnumChoices, v: string): string {
  const { numbers } = tablesOf(plan);
  if (numbers.size > maxCompared) {
    const n = source.bind(`${source.external(numbers)}.get(${v})`);
    source.line(`if(${n}===undefined)bad();`);
    return n;
  }
  const choices = [...numbers].map(([name, number]) => `${v}===${source.external(name)}?${number}:`);
  return source.bind(`${choices.join("")}bad()`);
}

/** Adds the statement that finds the name for the number `n`, and returns the variable that holds it: `undefined` if there is none. */
export function findName(source: Source, plan: EnumChoices, n: string): string {
  const { names } = tablesOf(plan);
  const isSmall = [...names.keys()].every((number) => number >= 0 && number < maxTableSize);
  const table: (string | undefined)[] = [];
  if (isSmall) for (const [number, name] of names) table[number] = name;
  const x = source.name();
  source.line(`let ${x}=${isSmall ? `${source.external(table)}[${n}]` : `${source.external(names)}.get(${n}|0)`};`);
  return x;
}

/** The numbers of an enum by name, and the names by number. */
export function tablesOf({ choices }: EnumChoices): { numbers: Map<string, number>; names: Map<number, string> } {
  const numbers = new Map(choices.map(({ name, number }) => [name, number]));
  const names = new Map(choices.map(({ name, number }) => [number, name]).reverse() as [number, string][]);
  return { numbers, names };
}

/** The number of an enum's value. Refuses others. */
export function numberOf(numbers: ReadonlyMap<string, number>, value: unknown): number {
  const number = numbers.get(value as string);
  if (number !== undefined) return number;
  expected(`one of ${[...numbers.keys()].join(", ")}`, value, typeof value === "string" ? "variant" : "type");
}
