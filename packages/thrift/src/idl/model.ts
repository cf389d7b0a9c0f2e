import type { Span } from "@pipit/idl/internal";

/**
 * A `.thrift` file as `parseThrift` returns it, with all that it includes. Names are resolved: a field refers to its struct or enum as an
 * object, so structs that contain themselves make cycles, and a `typedef` is the type that it stands for.
 */
export interface Thrift {
  /** The parsed file, then those that it includes, directly or not. */
  readonly files: readonly ThriftFile[];
}

/** One file. */
export interface ThriftFile {
  /** Its path, as errors name it: `shared/money.thrift`. Empty for text that was passed without a name. */
  readonly path: string;
  readonly namespaces: readonly ThriftNamespace[];
  readonly includes: readonly ThriftInclude[];
  /** Structs, unions, exceptions and enums. */
  readonly types: readonly (ThriftStruct | ThriftEnum)[];
  readonly typedefs: readonly ThriftTypedef[];
  readonly constants: readonly ThriftConstant[];
  readonly services: readonly ThriftService[];
}

/** A `namespace` statement. */
export interface ThriftNamespace {
  /** The language, such as `java`; `*` for all. */
  readonly language: string;
  readonly name: string;
  readonly span: ThriftSpan;
}

/** An `include` statement. */
export interface ThriftInclude {
  /** As written: `shared/money.thrift`. */
  readonly path: string;
  /** What stands before the names of this file: `money`. */
  readonly prefix: string;
  /** Undefined if it was not found, and nothing of it is used. */
  readonly file: ThriftFile | undefined;
  readonly span: ThriftSpan;
}

/** Where a declaration stands in the text of its file: offsets of its first character, and after its last one. */
export type ThriftSpan = Span;

/** What all declarations have. */
export interface ThriftDeclaration {
  /** As in the file, and without the name of the file. */
  readonly name: string;
  /** The comment above it, or behind it on the same line, without its marks. Empty if there is none. */
  readonly doc: string;
  /** What stands in parentheses behind it: `(deprecated = "use total")`. Those without a value have `1`. */
  readonly annotations: ReadonlyMap<string, string>;
  /** With its annotations, and the comma or semicolon behind it. */
  readonly span: ThriftSpan;
}

/** What declarations with a body have. */
export interface ThriftBlock extends ThriftDeclaration {
  /** The path of its file. */
  readonly file: string;
  /** Offset behind its `}`. */
  readonly bodyEnd: number;
}

/** Types without a declaration. `byte` is `i8`. */
export type ThriftScalar = "bool" | "i8" | "i16" | "i32" | "i64" | "double" | "string" | "binary" | "uuid";

/** The type of a value: the name of a scalar, or an object with its `kind`. */
export type ThriftType = ThriftScalar | ThriftList | ThriftMap | ThriftStruct | ThriftEnum;

/** `list<T>` and `set<T>`. */
export interface ThriftList {
  readonly kind: "list" | "set";
  readonly of: ThriftType;
}

/** `map<K, V>` */
export interface ThriftMap {
  readonly kind: "map";
  readonly key: ThriftType;
  readonly of: ThriftType;
}

/** A struct, a union (of whose fields one is set), or an exception. */
export interface ThriftStruct extends ThriftBlock {
  readonly kind: "struct" | "union" | "exception";
  /** In the order of the file. */
  readonly fields: readonly ThriftField[];
  /** Numbers in comments such as `// 4: string note`, which people leave behind so that nobody takes the number of a removed field. */
  readonly removedNumbers: readonly number[];
}

/** A field of a struct, an argument of a function, or an exception that it throws. */
export interface ThriftField extends ThriftDeclaration {
  /** -32768 to 32767. Fields without a number get -1, -2 and so on, as Thrift's compiler gives them. */
  readonly id: number;
  /** Whether the number stands in the file. */
  readonly hasId: boolean;
  readonly type: ThriftType;
  /** The word before the type; `default` if there is none. Fields of unions are `optional`, whatever they say. */
  readonly requiredness: "required" | "optional" | "default";
  /** What follows `=`. */
  readonly default: ThriftValue | undefined;
}

/** An enum. */
export interface ThriftEnum extends ThriftBlock {
  readonly kind: "enum";
  /** In the order of the file; several may have one number, of which the first one is what is read. */
  readonly values: readonly ThriftEnumValue[];
  /** Numbers in comments such as `// LOST = 3`. */
  readonly removedNumbers: readonly number[];
}

/** One value of an enum. */
export interface ThriftEnumValue extends ThriftDeclaration {
  /** -2147483648 to 2147483647. Those without a number follow on the one before, the first one on -1. */
  readonly number: number;
}

/** A `typedef`. */
export interface ThriftTypedef extends ThriftDeclaration {
  readonly type: ThriftType;
}

/** A `const`. */
export interface ThriftConstant extends ThriftDeclaration {
  readonly type: ThriftType;
  readonly value: ThriftValue;
}

/**
 * The value of a constant or a default, by its type: a boolean, a number, a bigint for `i64`, text for `string` and `uuid`, bytes for `binary`, the
 * number of an enum's value, an array for lists and sets, the entries of a map, and the fields of a struct by their names.
 */
export type ThriftValue =
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | readonly ThriftValue[]
  | ReadonlyMap<ThriftValue, ThriftValue>;

/** A service. */
export interface ThriftService extends ThriftBlock {
  readonly kind: "service";
  /** The service whose functions it has, too. */
  readonly extends: ThriftService | undefined;
  /** Its own functions, without those of the service that it extends. */
  readonly functions: readonly ThriftFunction[];
}

/** A function of a service. */
export interface ThriftFunction extends ThriftDeclaration {
  /** Whether there is no reply at all, not even an empty one. */
  readonly oneway: boolean;
  readonly returns: ThriftType | "void";
  readonly arguments: readonly ThriftField[];
  /** With their parentheses. */
  readonly argumentsSpan: ThriftSpan;
  readonly throws: readonly ThriftField[];
  /** With the word `throws` and the parentheses. Undefined if it throws nothing. */
  readonly throwsSpan: ThriftSpan | undefined;
}
