/**
 * How the values of a contract travel in the structs of a `.thrift` file: what matching decides, and what encoding and decoding follow. A plan
 * has all that they need, so they know neither schemas nor `.thrift` files.
 *
 * Plans are plain data, but for functions that make defaults. Types that contain themselves make cycles.
 */
import type { ScalarType as CommonScalarType, TypedArrayName } from "@pipit/codec/internal";
import type { EnumPlan, ScalarPlan as IdlScalarPlan } from "@pipit/idl/internal";
import type { ThriftScalar } from "../idl/model.ts";

/** What one value is: in a field, in a container, or as a whole reply. */
export type ValuePlan = ScalarPlan | EnumPlan | ListPlan | MapPlan | StructPlan;

/** Types of a contract that a scalar can have. `date` is for an `i64` in milliseconds since 1970. */
export type ScalarType = CommonScalarType | "date";

export type ScalarPlan = IdlScalarPlan<ThriftScalar, ScalarType>;
export type { EnumPlan };

/** A list or a set. */
export interface ListPlan {
  readonly kind: "list";
  readonly wire: "list" | "set";
  readonly item: ValuePlan;
  /** What the contract has for it. Others than the first two are the names of typed arrays. */
  readonly container: "array" | "set" | TypedArrayName;
}

/** A `map<K, V>`. */
export interface MapPlan {
  readonly kind: "map";
  readonly key: ValuePlan;
  readonly value: ValuePlan;
  /** Whether the contract has a plain object for it, whose keys are text, or a `Map`. */
  readonly container: "record" | "map";
}

/** A struct, a union or an exception, or the arguments of a function. */
export interface StructPlan {
  readonly kind: "struct";
  /** Its name in the `.thrift`. */
  readonly name: string;
  /**
   * What the contract has for it:
   *
   * - `object`: a plain object with a property for each member, in this order
   * - `tuple`: an array with an element for each member
   * - `value`: the value of its one member
   * - `union`: `{ type, value }`, of which `type` is the name of a member. Exactly one is on the wire
   */
  readonly form: "object" | "tuple" | "value" | "union";
  readonly members: readonly MemberPlan[];
}

/** A field of a struct, as the contract sees it. Fields that only the `.thrift` has are skipped, and not sent. */
export interface MemberPlan {
  /** Name of the property in the contract, or of the union's case. Unused in tuples, and in structs of the form `value`. */
  readonly name: string;
  /** The field's number in the `.thrift`. */
  readonly id: number;
  readonly value: ValuePlan;
  /** What the contract has if the field is not there. With `undefined` the property is left out; `refused` demands a value. */
  readonly absent: "undefined" | "null" | "refused";
  /** Whether the `.thrift` says `required`: a struct without it is refused by others, and so is never written. */
  readonly isRequired: boolean;
  /** Makes the value that is read if the field is absent, and sent if the contract's value is: the contract's default, else that of the `.thrift`. */
  readonly makeDefault?: (() => unknown) | undefined;
}
