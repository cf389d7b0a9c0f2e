/**
 * How the values of a contract travel in the messages of a `.proto` file: what matching decides (`match.ts`), and what encoding and
 * decoding follow (`../codec`). A plan has all that they need, so they know neither schemas nor `.proto` files.
 *
 * Plans are plain data, but for functions that make defaults. Types that contain themselves make cycles: create the {@link MessagePlan}
 * first, and add its members when they are known.
 */
import type { MemberBase, ScalarType, TypedArrayName } from "@pipit/codec/internal";
import type { EnumPlan as IdlEnumPlan, ScalarPlan as IdlScalarPlan } from "@pipit/idl/internal";
import type { ProtoScalar } from "../proto/model/proto.ts";

/** What one value is: in a field, in a list, in a map, or as the whole message. */
export type ValuePlan = ScalarPlan | EnumPlan | MessagePlan | WellKnownPlan;

/** A scalar. Integers are checked against the range of both types, also when they are read. */
export interface ScalarPlan extends IdlScalarPlan<ProtoScalar, ScalarType> {
  /** Whether bytes of a text that are not UTF-8 are read as U+FFFD. If not, they are refused. */
  readonly isLenient?: boolean | undefined;
}

/** A string of the contract for each number of an enum. */
export interface EnumPlan extends IdlEnumPlan {
  /** Whether other numbers are read as they are, and can be sent. If not, and without a `fallback`, they are refused. */
  readonly isOpen?: boolean | undefined;
  /**
   * All numbers of a closed enum, which may be more than those of `choices`. Without a `fallback`, others count as unknown fields when they
   * are read: a single field is then absent, a list lacks the item, and a map the entry.
   */
  readonly closed?: readonly number[] | undefined;
}

/** A message. */
export interface MessagePlan {
  readonly kind: "message";
  /** Full name: `shop.v1.Order`. */
  readonly name: string;
  /**
   * What the contract has for it:
   *
   * - `object`: a plain object with a property for each member, in this order
   * - `tuple`: an array with an element for each member
   * - `value`: the value of its one member, as for wrappers, lists in lists, and unions that are no field
   */
  readonly form: "object" | "tuple" | "value";
  readonly members: readonly MemberPlan[];
}

/**
 * Messages of `google/protobuf` with a meaning of their own.
 *
 * - `date`: a `Timestamp` as a `Date`. What is below a millisecond is cut off
 * - `duration`: a `Duration` in milliseconds, as `type` says. For integers, what is below a millisecond is cut off
 * - `json`: a `Value` as a JSON value. `Struct` and `ListValue` are messages of the form `value`, with a map and a list of these
 */
export type WellKnownPlan =
  | { readonly kind: "date" }
  | { readonly kind: "duration"; readonly type: "f64" | "int" | "uint" }
  | { readonly kind: "json" };

/** A member of a message, as the contract sees it. */
export type MemberPlan = FieldPlan | ListPlan | MapPlan | OneofPlan;

/** A field with one value. */
export interface FieldPlan extends MemberBase {
  readonly kind: "field";
  readonly number: number;
  readonly value: ValuePlan;
  /** `implicit` fields are left out if their value is zero, false or empty. `required` ones are always sent, whatever the contract says. */
  readonly presence: "implicit" | "explicit" | "required";
  /** Whether a message is written between two tags, as a group. Readers take both forms. */
  readonly delimited?: boolean | undefined;
}

/** A repeated field. */
export interface ListPlan extends MemberBase {
  readonly kind: "list";
  readonly number: number;
  /** Its items. For the container `entries` a message with two members: key and value. */
  readonly value: ValuePlan;
  /** Whether numbers are written as one block. Readers take both forms. */
  readonly packed: boolean;
  readonly delimited?: boolean | undefined;
  /** What the contract has for the list. `entries` is a `Map`; others than the first three are the names of typed arrays. */
  readonly container: "array" | "set" | "entries" | TypedArrayName;
}

/** A `map<K, V>`. */
export interface MapPlan extends MemberBase {
  readonly kind: "map";
  readonly number: number;
  readonly key: ScalarPlan;
  readonly value: ValuePlan;
  /** Whether the contract has a plain object for it, whose keys are text, or a `Map`. */
  readonly container: "record" | "map";
}

/** A `oneof`, which is `{ type, value }` in the contract. */
export interface OneofPlan extends MemberBase {
  readonly kind: "oneof";
  readonly cases: readonly CasePlan[];
  /** What the path of an error has for the value of a case. Default: `.value` */
  readonly segment?: string | undefined;
}

/** One case of a {@link OneofPlan}. */
export interface CasePlan {
  /** The `type` in the contract. */
  readonly tag: string;
  readonly number: number;
  readonly value: ValuePlan;
  readonly delimited?: boolean | undefined;
}
