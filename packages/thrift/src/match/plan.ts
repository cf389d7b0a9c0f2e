/**
 * A plan describes how the values of a contract map to Thrift structs. The matcher builds it, and the encoders and
 * decoders follow it without knowing schemas or `.thrift` files.
 *
 * Plans are plain data, except for the functions that handle default values. Recursive types form cycles.
 */
import type {
  EnumPlan,
  ScalarPlan as IdlScalarPlan,
  ScalarType as CommonScalarType,
  TypedArrayName,
} from "@pipit/formats/internal";
import type { ThriftScalar } from "../idl/model.ts";

/** Describes how one contract value is encoded in Thrift: a field, a container item, or a whole reply. */
export type ValuePlan = ScalarPlan | EnumPlan | ListPlan | MapPlan | StructPlan;

/** The contract types of scalars. `date` is an `i64` of milliseconds since 1970. */
export type ScalarType = CommonScalarType | "date";

export interface ScalarPlan extends IdlScalarPlan<ThriftScalar, ScalarType> {
  /** For strings: whether bytes that are not UTF-8 are kept as escapes. Otherwise decoding fails on them. */
  readonly keepsBytes?: true | undefined;
}

export type { EnumPlan };

/** Describes how a contract's collection maps to a Thrift `list` or `set`. */
export interface ListPlan {
  readonly kind: "list";
  readonly wire: "list" | "set";
  readonly item: ValuePlan;
  /** The JavaScript collection that holds the items in the contract: an array, a `Set` or a typed array. */
  readonly container: "array" | "set" | TypedArrayName;
}

/** Describes how a contract's record or `Map` maps to a Thrift `map<K, V>`. */
export interface MapPlan {
  readonly kind: "map";
  readonly key: ValuePlan;
  readonly value: ValuePlan;
  /** The JavaScript container in the contract: a plain object with string keys, or a `Map`. */
  readonly container: "record" | "map";
}

/** Describes how a contract type maps to a Thrift struct, union or exception, or to the arguments of a function. */
export interface StructPlan {
  readonly kind: "struct";
  /** The name of the struct or function in the `.thrift`. */
  readonly name: string;
  /**
   * How the contract represents the struct:
   *
   * - `object`: a plain object with a property for each member, in this order
   * - `tuple`: an array with an element for each member
   * - `value`: the value of its only member
   * - `union`: `{ type, value }`, where `type` is the name of a member. Exactly one member is encoded
   */
  readonly form: "object" | "tuple" | "value" | "union";
  readonly members: readonly MemberPlan[];
  /**
   * Whether other fields are kept and written back: in the property `$unknown` of an object, which then rejects
   * undeclared properties, or in the case `$unknown` of a union.
   */
  readonly keepsUnknown?: true | undefined;
  /** The name that the versions of this type share. Encoding skips the fields that only other versions have. */
  readonly typeName?: string | undefined;
}

/** A struct field that the contract declares. Other fields are skipped, unless the struct `keepsUnknown`. */
export interface MemberPlan {
  /** The field's property name or union case in the contract. Unused if the struct maps to a tuple or bare value. */
  readonly name: string;
  /** The field id in the `.thrift`. */
  readonly id: number;
  readonly value: ValuePlan;
  /** What an absent field decodes to: `undefined` omits the property, `null` sets it to null, `refused` throws. */
  readonly absent: "undefined" | "null" | "refused";
  /** Whether the field is `required`. Peers reject a struct without it, so encoding such a struct fails. */
  readonly isRequired: boolean;
  /** Creates the default for an absent value, in both directions: the contract's, or else the `.thrift` file's. */
  readonly makeDefault?: (() => unknown) | undefined;
  /**
   * Whether `value`, this field of `struct`, stands for an absent field, and so is not encoded. If a member has this
   * function, decoders record that they have filled in its default.
   */
  readonly isUnset?: ((struct: object, value: unknown) => boolean) | undefined;
}
