/** Types that describe how contract values are encoded as IDL scalars and enums, shared by Protobuf and Thrift. */
import { fail } from "@pipit/codec/internal";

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

/** Converts an enum's default from an IDL file. Throws for a number that decoding would reject if it were sent. */
export function choiceOf(value: unknown, { choices, fallback, isOpen }: EnumPlan): string | number {
  const choice = choices.find(({ number }) => number === value)?.name ?? fallback;
  if (choice !== undefined) return choice;
  if (isOpen === true) return value as number;
  const names = choices.map(({ name }) => name).join(", ");
  return fail("variant", `is missing, and the file's default, enum number ${String(value)}, is not one of ${names}`);
}
