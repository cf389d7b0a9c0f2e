import { classNameOf } from "../bytes/codec-error.ts";
import { expected, fail } from "../bytes/fault.ts";

/** What all members have. */
export interface MemberBase {
  /** Name of the property in the contract. Unused in tuples, and in messages of the form `value`. */
  readonly name: string;
  /**
   * What the contract has for an absent value. With `undefined` the property is then left out; `refused` demands a value, and a message
   * without it is refused, unless the `.proto` says what its absence means: zero, an empty list, or a default.
   */
  readonly absent: "undefined" | "null" | "refused";
  /**
   * Makes the value that is read if the field is absent: the contract's default, else the one of proto2. If it is there, `undefined`
   * may be sent. Fields whose absence cannot be told (`implicit`, lists, maps) are then sent with this value, and read as zero or empty.
   */
  readonly makeDefault?: (() => unknown) | undefined;
  /** Whether `undefined` and `null` leave the member out when a message is written: without a contract, nothing demands a value. */
  readonly mayBeOmitted?: boolean | undefined;
}

/** Whether the contract allows to leave out `value`. */
export function isAbsent(plan: MemberBase, value: unknown): boolean {
  if (value === undefined) return mayBeUndefined(plan);
  return value === null && mayBeNull(plan);
}

/** Whether `undefined` leaves the member out, or stands for its default. */
export function mayBeUndefined({ absent, makeDefault, mayBeOmitted }: MemberBase): boolean {
  return absent === "undefined" || makeDefault !== undefined || mayBeOmitted === true;
}

/** Whether `null` leaves the member out. */
export function mayBeNull({ absent, mayBeOmitted }: MemberBase): boolean {
  return absent === "null" || mayBeOmitted === true;
}

/** What the contract has for a member that is absent, where its absence has no value of its own. */
export function absentValue({ absent, makeDefault }: MemberBase): unknown {
  if (makeDefault !== undefined) return makeDefault();
  if (absent === "refused") fail("missing", "is missing");
  return absent === "null" ? null : undefined;
}

/** Whether decoded objects lack the member if it is absent. */
export function mayBeLeftOut({ absent, makeDefault }: MemberBase): boolean {
  return absent === "undefined" && makeDefault === undefined;
}

/** The case of a `{ type, value }`. */
export function caseOf<C>(cases: ReadonlyMap<string, C>, value: unknown): C {
  if (typeof value !== "object" || value === null) expected("{ type, value }", value);
  const { type } = value as { type: unknown };
  const one = cases.get(type as string);
  if (one !== undefined) return one;
  expected(`type to be one of ${[...cases.keys()].join(", ")}`, type, typeof type === "string" ? "variant" : "type");
}

/** Refuses a list, `Map` or date in place of an object whose members may all be absent: its contents would be lost. */
export function refuseOtherClass(value: unknown): void {
  if (classNameOf(value) !== "Object") expected("object", value);
}
