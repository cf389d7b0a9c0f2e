import type { Schema } from "@pipit/codec";
import { findValues, type NamedEnum } from "./names.ts";

/** A string of a contract, and the number of the enum's value that it means. */
export interface Choice {
  readonly name: string;
  readonly number: number;
}

/** Finds the value of an enum for each string of an enumeration. What has none, or several, is refused in words. */
export function matchChoices(
  { of, fallback }: Extract<Schema, { readonly type: "enumeration" }>,
  type: NamedEnum<Choice>,
  refuse: (text: string) => void,
): Choice[] {
  const choices: Choice[] = [];
  const matched = new Map<Choice, string>();
  for (const name of of) {
    const found = findValues(type, name);
    const [value] = found;
    if (value === undefined) {
      // What is only read in place of unknown numbers needs none of its own.
      if (name !== fallback) refuse(`${type.name} has no value "${name}"`);
      continue;
    }
    const other = matched.get(value);
    if (other !== undefined) refuse(`"${other}" and "${name}" are both ${value.name} of ${type.name}`);
    if (new Set(found.map(({ number }) => number)).size > 1) {
      refuse(`"${name}" can be ${found.map((one) => one.name).join(" and ")} of ${type.name}`);
    }
    matched.set(value, name);
    choices.push({ name, number: value.number });
  }
  return choices;
}
