/**
 * A plan describes how the values of a contract map to Protobuf messages. The matcher builds it, and the encoders and
 * decoders (`../codec`) follow it without knowing schemas or `.proto` files.
 *
 * Plans are plain data, except for the factories of default values. Recursive types form cycles: create the
 * {@link MessagePlan} first, then add its members.
 */
import type { MemberBase, ScalarType, TypedArrayName } from "@pipit/codec/internal";
import type { EnumPlan as IdlEnumPlan, ScalarPlan as IdlScalarPlan } from "@pipit/idl/internal";
import type { ProtoScalar } from "../proto/model/proto.ts";

/** The plan for one value: a field, a list item, a map entry, or the whole message. */
export type ValuePlan = ScalarPlan | EnumPlan | MessagePlan | WellKnownPlan;

/** A scalar. Integers are checked against the ranges of both types, when encoding and when decoding. */
export interface ScalarPlan extends IdlScalarPlan<ProtoScalar, ScalarType> {
  /** Whether invalid UTF-8 in a string decodes to U+FFFD. Otherwise it is rejected. */
  readonly isLenient?: boolean | undefined;
}

/** Maps the strings of a contract's enumeration to the numbers of a Protobuf enum. */
export interface EnumPlan extends IdlEnumPlan {
  /** Whether unknown numbers pass through as numbers. Otherwise they are rejected, unless there is a `fallback`. */
  readonly isOpen?: boolean | undefined;
  /**
   * All numbers of a closed enum, possibly more than in `choices`. Without a `fallback`, other numbers are decoded as
   * unknown fields: a singular field is then absent, a list lacks the item, and a map lacks the entry.
   */
  readonly closed?: readonly number[] | undefined;
}

/** The plan for a message. */
export interface MessagePlan {
  readonly kind: "message";
  /** Full name: `shop.v1.Order`. */
  readonly name: string;
  /**
   * How the contract represents the message:
   *
   * - `object`: a plain object with a property for each member, in this order
   * - `tuple`: an array with an element for each member
   * - `value`: the value of its only member, as for wrappers, nested lists and standalone unions
   */
  readonly form: "object" | "tuple" | "value";
  readonly members: readonly MemberPlan[];
}

/**
 * The well-known types with a special mapping.
 *
 * - `date`: a `Timestamp` as a `Date`, truncated to milliseconds
 * - `duration`: a `Duration` in milliseconds, of the given `type`. Integer types truncate fractions
 * - `json`: a `Value` as a JSON value. `Struct` and `ListValue` are `value` messages with a map or list of them
 */
export type WellKnownPlan =
  | { readonly kind: "date" }
  | { readonly kind: "duration"; readonly type: "f64" | "int" | "uint" }
  | { readonly kind: "json" };

/** The plan for one field of a contract's struct: a message field or a oneof. */
export type MemberPlan = FieldPlan | ListPlan | MapPlan | OneofPlan;

/** A singular field. */
export interface FieldPlan extends MemberBase {
  readonly kind: "field";
  readonly number: number;
  readonly value: ValuePlan;
  /** `implicit` fields are omitted if zero, false or empty. `required` fields are always sent. */
  readonly presence: "implicit" | "explicit" | "required";
  /** Whether a message is encoded as a group, between two tags. Decoders accept both encodings. */
  readonly delimited?: boolean | undefined;
}

/** A repeated field. */
export interface ListPlan extends MemberBase {
  readonly kind: "list";
  readonly number: number;
  /** The item type. For the container `entries`, a message with the two members key and value. */
  readonly value: ValuePlan;
  /** Whether numbers use the packed encoding. Decoders accept both encodings. */
  readonly packed: boolean;
  readonly delimited?: boolean | undefined;
  /** The JavaScript container in the contract. `entries` is a `Map`. */
  readonly container: "array" | "set" | "entries" | TypedArrayName;
}

/** A `map<K, V>`. */
export interface MapPlan extends MemberBase {
  readonly kind: "map";
  readonly number: number;
  readonly key: ScalarPlan;
  readonly value: ValuePlan;
  /** The JavaScript container in the contract: a plain object with string keys, or a `Map`. */
  readonly container: "record" | "map";
}

/** A `oneof`, which is `{ type, value }` in the contract. */
export interface OneofPlan extends MemberBase {
  readonly kind: "oneof";
  readonly cases: readonly CasePlan[];
  /** The segment that error paths use for the value of a case. Default: `.value` */
  readonly segment?: string | undefined;
}

/** One case of a {@link OneofPlan}. */
export interface CasePlan {
  /** The value of `type` that selects this case in the contract. */
  readonly tag: string;
  readonly number: number;
  readonly value: ValuePlan;
  readonly delimited?: boolean | undefined;
}
