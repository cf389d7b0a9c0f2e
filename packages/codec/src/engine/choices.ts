/** Names that are sent as their index: the values of an enumeration, the tags of a union. */
import { describeValue } from "../bytes/codec-error.ts";
import { fail } from "../bytes/fault.ts";
import type { Generator } from "./generator.ts";

/** The most cases in a union, and the most enum values whose index is bit-packed. Larger enums use a varint. */
export const maxChoices = 256;
/** The most enum or union names that generated code compares one by one, which is faster than a `Map` lookup. */
const maxCompared = 8;
/** The maximum number of names listed in an error message. */
const maxShown = 8;

/** Maps the values of an enumeration, or the tags of a union, to the indexes that are sent on the wire. */
export interface Choices {
  /** The number of bits that encode an enum value or union tag. 0 if there is only one choice, or a varint is used. */
  readonly headBits: number;
  /** Returns the wire index of an enum value or union tag. Throws for unknown names; `what` is for the error text. */
  indexOf(name: unknown, what: string): number;
  /** Emits code that converts the enum value or union tag `v` to its wire index. Returns the index's variable. */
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

/** Formats the first few names as a quoted, comma-separated list, for an error message. */
export function quotedNames(names: readonly string[]): string {
  const shown = names.slice(0, maxShown).map((name) => JSON.stringify(name.slice(0, 40)));
  return `${shown.join(", ")}${names.length > maxShown ? ", …" : ""}`;
}
