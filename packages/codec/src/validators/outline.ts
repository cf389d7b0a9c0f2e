/**
 * What a Protobuf or Thrift type declares of a value. A server follows it to read a reply for its validator as the
 * encoder would. Recursive types form cycles.
 */
export interface Outline {
  /** The fields of an object, by name. */
  readonly fields?: ReadonlyMap<string, FieldOutline>;
  /** The items of an array or `Set`, or the values of a record or `Map`. */
  readonly items?: Outline;
  /** The `value` of a `{ type, value }` object, for each `type`. */
  readonly cases?: ReadonlyMap<string, Outline>;
  /** Whether the receiver decodes a safe integer as a `number`. */
  readonly isNumber?: boolean;
}

/** One field of an {@link Outline}. */
export interface FieldOutline {
  readonly of: Outline;
  /**
   * Makes what the receiver gets for `null`: a zero or empty value, or `undefined` for no field. Undefined if the
   * receiver gets `null`, or an error.
   */
  readonly forNull: (() => unknown) | undefined;
}
