/** Types that describe how contract values are encoded as IDL scalars and enums, shared by Protobuf and Thrift. */

/** How a contract's scalar is encoded as an IDL scalar. Integers are range-checked against both types, both ways. */
export interface ScalarPlan<Wire, Type> {
  readonly kind: "scalar";
  /** The scalar's type in the IDL file, which determines its wire format. */
  readonly wire: Wire;
  /** The scalar's type in the contract, which determines its JavaScript value. */
  readonly type: Type;
}

/** Maps the strings of a contract's enumeration to the numbers of an IDL enum. */
export interface EnumPlan {
  readonly kind: "enum";
  /** The enum's names in the contract, with their wire numbers. If names share a number, decoding returns the first. */
  readonly choices: readonly { readonly name: string; readonly number: number }[];
  /** The enum name that an unknown enum number decodes to. If absent, unknown numbers are rejected. */
  readonly fallback?: string | undefined;
  /** Whether unknown enum numbers pass through as numbers. Otherwise they are rejected, unless `fallback` is set. */
  readonly isOpen?: boolean | undefined;
}

/** The string that an enum number decodes to. Undefined if the number is unknown and there is no fallback. */
export function choiceOf(value: unknown, { choices, fallback }: EnumPlan): string | undefined {
  return choices.find(({ number }) => number === value)?.name ?? fallback;
}
