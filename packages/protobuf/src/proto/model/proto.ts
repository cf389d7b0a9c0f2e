import type { Span } from "@pipit/idl/internal";

/**
 * A `.proto` file as `parseProto` returns it, with all that it imports. Names are resolved: a field refers to its message or enum
 * as an object, so messages that contain themselves make cycles. What the syntax (proto2, proto3) or the features of an edition
 * leave to a default is settled in each field: whether it is packed, whether its absence can be told.
 */
export interface Proto {
  /** The parsed file, then those that it imports, directly or not. */
  readonly files: readonly ProtoFile[];
  /** All messages and enums of all files, also nested ones, by full name: `shop.v1.Order.Line`. */
  readonly types: ReadonlyMap<string, ProtoMessage | ProtoEnum>;
  /** All services of all files, by full name: `shop.v1.Orders`. */
  readonly services: ReadonlyMap<string, ProtoService>;
}

/** One file. */
export interface ProtoFile {
  /** The name by which others import it, such as `google/protobuf/any.proto`. Empty for text that was passed without a name. */
  readonly path: string;
  /** `proto2` is also the syntax of files that name none. */
  readonly syntax: "proto2" | "proto3" | "2023" | "2024";
  /** Such as `shop.v1`; may be empty. */
  readonly package: string;
  readonly imports: readonly ProtoImport[];
  /** Messages and enums on the top level. */
  readonly types: readonly (ProtoMessage | ProtoEnum)[];
  readonly services: readonly ProtoService[];
  readonly extensions: readonly ProtoExtension[];
  readonly options: readonly ProtoOption[];
  /** The comment above `syntax`, or at the top of the file. */
  readonly doc: string;
  /** Offset behind the last of its `syntax`, `package` and `import` statements, where another `import` can stand. */
  readonly headEnd: number;
}

/** An `import` statement. */
export interface ProtoImport {
  readonly path: string;
  readonly kind: "" | "public" | "weak" | "option";
  readonly span: ProtoSpan;
}

/** Where a declaration stands in the text of its file: offsets of its first character, and after its last one. */
export type ProtoSpan = Span;

/** What all declarations have. */
export interface ProtoDeclaration {
  /** The comment above it, or behind it on the same line, without its marks. Empty if there is none. */
  readonly doc: string;
  readonly deprecated: boolean;
  /** All options as written. What they mean for the wire stands in members of their own. */
  readonly options: readonly ProtoOption[];
  readonly span: ProtoSpan;
}

/** An option as written: `deprecated` and `true`, `(google.api.http)` and `{ get: "/v1/orders" }`. */
export interface ProtoOption {
  /** With its parentheses, if it is an extension. */
  readonly name: string;
  /** Text for a string, a bigint for a whole number, a name such as `SPEED` or `true` in `identifier`, and the text of `{ … }` in `aggregate`. */
  readonly value: string | number | bigint | { readonly identifier: string } | { readonly aggregate: string };
}

/** Types without a declaration. */
export type ProtoScalar =
  | "double"
  | "float"
  | "int32"
  | "int64"
  | "uint32"
  | "uint64"
  | "sint32"
  | "sint64"
  | "fixed32"
  | "fixed64"
  | "sfixed32"
  | "sfixed64"
  | "bool"
  | "string"
  | "bytes";

/** What a field contains: the name of a scalar, or a declaration, told apart by its `kind`. */
export type ProtoType = ProtoScalar | ProtoMessage | ProtoEnum;

/** A message. */
export interface ProtoMessage extends ProtoDeclaration {
  readonly kind: "message";
  /** Full name: `shop.v1.Order.Line`. */
  readonly name: string;
  /** The path of its file. */
  readonly file: string;
  /** In the order of the file, with those of its oneofs. */
  readonly fields: readonly ProtoField[];
  readonly oneofs: readonly ProtoOneof[];
  /** Messages and enums that are declared inside. */
  readonly types: readonly (ProtoMessage | ProtoEnum)[];
  readonly reserved: ProtoReserved;
  /** Numbers that are left to extensions. */
  readonly extensionRanges: readonly ProtoRange[];
  /** Extensions of other messages that are declared inside. */
  readonly extensions: readonly ProtoExtension[];
}

/** Numbers from `first` to `last`, both included. */
export interface ProtoRange {
  readonly first: number;
  readonly last: number;
}

/** What must not be used again. */
export interface ProtoReserved {
  readonly numbers: readonly ProtoRange[];
  readonly names: readonly string[];
}

/** A field of a message. */
export interface ProtoField extends ProtoDeclaration {
  /** As in the file: `user_name`. */
  readonly name: string;
  /** Its name in JSON: `userName`, or what `json_name` says. */
  readonly jsonName: string;
  /** 1 to 536870911. */
  readonly number: number;
  /** Type of the value; of one item, if the field is repeated; of the map's values, if it is a map. */
  readonly type: ProtoType;
  readonly cardinality: "one" | "repeated" | "map";
  /** The word before the type, as written. What it means for the wire stands in `cardinality` and `presence`. */
  readonly label: "" | "optional" | "required" | "repeated";
  /** Type of a map's keys; undefined unless `cardinality` is `map`. */
  readonly mapKey: ProtoScalar | undefined;
  /**
   * - `explicit`: absent and the default can be told apart, as with `optional`, messages, members of a oneof and all of proto2.
   * - `implicit`: the default is not sent, and what is absent is the default. Also repeated fields and maps.
   * - `required`: proto2's.
   */
  readonly presence: "explicit" | "implicit" | "required";
  /** Whether a repeated number is written in one block. Readers accept both forms. */
  readonly packed: boolean;
  /** Whether it was declared as a `group` of proto2. */
  readonly isGroup: boolean;
  /** Whether a message is written as a group, between two tags, and not after its length. */
  readonly delimited: boolean;
  /** Whether text that is no UTF-8 is an error. If not, as in proto2, its other bytes are read as U+FFFD. */
  readonly validatesUtf8: boolean;
  /**
   * What `[default = …]` says, by the type: a string, boolean, bytes, a bigint for types with 64 bits, the number of an enum's value, else a
   * number. Undefined if it says nothing: then 0, empty or false, and for an enum its first value.
   */
  readonly default: string | number | bigint | boolean | Uint8Array | undefined;
  /** Name of the `oneof` that it belongs to. Undefined for a lone `optional` field. */
  readonly oneof: string | undefined;
}

/** A field that is added to a message from outside. */
export interface ProtoExtension extends ProtoField {
  /** Full name of the message to which it is added. */
  readonly extendee: string;
}

/** Fields of which only one can be set. */
export interface ProtoOneof extends ProtoDeclaration {
  readonly name: string;
  readonly fields: readonly ProtoField[];
}

/** An enum. */
export interface ProtoEnum extends ProtoDeclaration {
  readonly kind: "enum";
  /** Full name: `shop.v1.Order.Status`. */
  readonly name: string;
  /** The path of its file. */
  readonly file: string;
  /** In the order of the file; several may have one number, of which the first one is written. The very first is the default. */
  readonly values: readonly ProtoEnumValue[];
  /** Whether a reader treats numbers that are not listed like an unknown field, as proto2 does. */
  readonly closed: boolean;
  readonly reserved: ProtoReserved;
}

/** One value of an enum. */
export interface ProtoEnumValue extends ProtoDeclaration {
  /** As in the file: `ORDER_STATUS_PAID`. */
  readonly name: string;
  /** -2147483648 to 2147483647. */
  readonly number: number;
}

/** A service. */
export interface ProtoService extends ProtoDeclaration {
  readonly kind: "service";
  /** Full name: `shop.v1.Orders`. */
  readonly name: string;
  /** The path of its file. */
  readonly file: string;
  readonly methods: readonly ProtoMethod[];
}

/** An `rpc` of a service. */
export interface ProtoMethod extends ProtoDeclaration {
  /** As in the file and on the wire: `SayHello`. */
  readonly name: string;
  readonly request: ProtoMessage;
  readonly response: ProtoMessage;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  /** What `idempotency_level` says: `NO_SIDE_EFFECTS` is `safe`. */
  readonly idempotency: "none" | "safe" | "idempotent";
}
