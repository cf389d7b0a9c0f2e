/**
 * The nodes of the Protobuf interpreter. They are built from a plan (`../match/plan.ts`) when a codec is first used.
 */
import type { ValuePlan } from "../../match/plan.ts";
import type { Input } from "../wire/input.ts";
import type { Output } from "../wire/output.ts";
import type { Wire } from "../wire/wire-type.ts";

/** Encodes and decodes one type of value. */
export interface ValueNode {
  /** The wire type of a field with this value. */
  readonly wire: Wire;
  /** Writes a value, with its length if it has one. */
  write(out: Output, value: unknown): void;
  /**
   * Reads a value, with its length if it has one. `undefined` means an unknown field: a number not in a closed enum.
   */
  read(from: Input): unknown;
  /** Whether `value` is the zero value, which fields with implicit presence omit. */
  isZero(value: unknown): boolean;
  /** The value of an absent field with implicit presence. */
  zero(): unknown;
  /** Set only for message types. */
  readonly message?: MessageParts | undefined;
}

/**
 * The byte ranges of one message, as start and end pairs. Protobuf merges a message that occurs several times by
 * treating its pieces as concatenated.
 */
export type Pieces = number[];

/** The extra methods of a message node. */
export interface MessageParts {
  /** Writes the fields, without the length of the message. */
  writeFields(out: Output, value: unknown): void;
  readPieces(from: Input, pieces: Pieces): unknown;
}

/** Returns the memoized node of a plan. */
export type NodeOf = (plan: ValuePlan) => ValueNode;

/** Encodes and decodes a member of a message: a field, or a oneof with several fields. */
export interface MemberNode {
  /** The member's field numbers. */
  readonly numbers: readonly number[];
  /** Writes the member's fields with their tags, or nothing if it is absent. */
  write(out: Output, value: unknown): void;
  /**
   * Reads a field with this tag into `slots[i]`. Returns `false` if its wire type or value makes it an unknown field;
   * the caller then rewinds and skips it.
   */
  read(from: Input, tag: number, slots: unknown[], i: number): boolean;
  /** Builds the member's value from its slot, which is `undefined` if the member was absent. */
  finish(from: Input, slot: unknown): unknown;
}
