/** Names that are sent as their index: the values of an enumeration, the tags of a union. */
import { describeValue } from "../bytes/codec-error.ts";
import { fail } from "../bytes/fault.ts";
import type { Generator } from "./generator.ts";

/** With more choices than this, the index goes in the body instead of the head bits. Also the limit for union cases. */
export const maxChoices = 256;
/** Up to this many names, generated code compares them one by one, which is faster than a `Map`. */
const maxCompared = 8;
/** The maximum number of names listed in an error message. */
const maxShown = 8;

/** A list of names, for the interpreter and for generated code. */
export interface Choices {
  /** Width of an index in head bits. 0 if there is only one name, or if the index is written in the body. */
  readonly headBits: number;
  /** Returns the index of a name. Throws for any other value, with `what` before the list of names in the message. */
  indexOf(name: unknown, what: string): number;
  /** Emits the lookup of the name `v`, and returns the variable that holds its index. */
  genIndex(g: Generator, v: string): string;
}

export function choicesOf(names: readonly string[]): Choices {
  const indexes = new Map<unknown, number>(names.map((name, i) => [name, i]));
  return {
    headBits: names.length > maxChoices ? 0 : 32 - Math.clz32(names.length - 1),
    indexOf: (name, what) =>
      indexes.get(name) ?? fail("variant", `expected ${what}one of ${quotedNames(names)}, got ${describeValue(name)}`),
    genIndex(g, v) {
      if (names.length > maxCompared) {
        const index = g.bind(`${g.external(indexes)}.get(${v})`);
        g.line(`if(${index}===undefined)bad();`);
        return index;
      }
      return g.bind(`${names.map((name, i) => `${v}===${g.quote(name)}?${i}:`).join("")}bad()`);
    },
  };
}

/** The first few names, for an error message. */
export function quotedNames(names: readonly string[]): string {
  const shown = names.slice(0, maxShown).map((name) => JSON.stringify(name.slice(0, 40)));
  return `${shown.join(", ")}${names.length > maxShown ? ", …" : ""}`;
}
