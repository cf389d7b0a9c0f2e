/** The parts of an encoding plan that are the same for every IDL. */

/** A scalar. Integers are checked against the ranges of both types, when encoding and when decoding. */
export interface ScalarPlan<Wire, Type> {
  readonly kind: "scalar";
  /** The type in the IDL file. */
  readonly wire: Wire;
  /** The type in the contract. */
  readonly type: Type;
}

/** Maps the strings of a contract's enumeration to the numbers of an IDL enum. */
export interface EnumPlan {
  readonly kind: "enum";
  /** The strings that can be encoded. If several share a number, decoding returns the first. */
  readonly choices: readonly { readonly name: string; readonly number: number }[];
  /** The string that unknown numbers decode to. Without a fallback they are rejected. */
  readonly fallback?: string | undefined;
}

/** The string that an enum number decodes to. Undefined if the number is unknown and there is no fallback. */
export function choiceOf(value: unknown, { choices, fallback }: EnumPlan): string | undefined {
  return choices.find(({ number }) => number === value)?.name ?? fallback;
}
