import type { Span } from "@pipit/formats/internal";

/**
 * A parsed `.thrift` file with all its includes. Names are resolved: a field refers to its struct or enum object, so
 * recursive structs form cycles, and a `typedef` is replaced by its underlying type.
 */
export interface Thrift {
  /** The main file, followed by its direct and indirect includes. */
  readonly files: readonly ThriftFile[];
}

/** A single `.thrift` file. */
export interface ThriftFile {
  /** The path as shown in errors: `shared/money.thrift`. Empty for text that was passed without a path. */
  readonly path: string;
  readonly namespaces: readonly ThriftNamespace[];
  readonly includes: readonly ThriftInclude[];
  /** The structs, unions, exceptions and enums that the file declares. */
  readonly types: readonly (ThriftStruct | ThriftEnum)[];
  readonly typedefs: readonly ThriftTypedef[];
  readonly constants: readonly ThriftConstant[];
  readonly services: readonly ThriftService[];
}

/** A `namespace` statement. */
export interface ThriftNamespace {
  /** The target language that the namespace applies to, such as `java`, or `*` for all languages. */
  readonly language: string;
  readonly name: string;
  readonly span: ThriftSpan;
}

/** An `include` statement. */
export interface ThriftInclude {
  /** The included file's path as written, such as `shared/money.thrift`. */
  readonly path: string;
  /** The prefix of names from the included file: `money` in `money.Amount`. */
  readonly prefix: string;
  /** The included file. Undefined if it was not found and none of its names are used. */
  readonly file: ThriftFile | undefined;
  readonly span: ThriftSpan;
}

/** The range of a declaration in the text of its file. `start` is inclusive and `end` exclusive. */
export type ThriftSpan = Span;

/** The properties common to all declarations. */
export interface ThriftDeclaration {
  /** The name as declared, without a file prefix. */
  readonly name: string;
  /** The leading comment, or else the trailing comment, without comment markers. Empty if there is none. */
  readonly doc: string;
  /** The annotations, such as `(deprecated = "use total")`. An annotation without a value has the value `1`. */
  readonly annotations: ReadonlyMap<string, string>;
  /** The declaration's range, including its annotations and trailing comma or semicolon. */
  readonly span: ThriftSpan;
}

/** The properties common to declarations with a `{ … }` body. */
export interface ThriftBlock extends ThriftDeclaration {
  /** The path of the `.thrift` file that contains the declaration. */
  readonly file: string;
  /** The offset in the file's text just after the `}` that closes the declaration's body. */
  readonly bodyEnd: number;
}

/** The base types of Thrift. `byte` is represented as `i8`. */
export type ThriftScalar = "bool" | "i8" | "i16" | "i32" | "i64" | "double" | "string" | "binary" | "uuid";

/** The type of a value: the name of a scalar, or an object with its `kind`. */
export type ThriftType = ThriftScalar | ThriftList | ThriftMap | ThriftStruct | ThriftEnum;

/** A `list<T>` or `set<T>` type. */
export interface ThriftList {
  readonly kind: "list" | "set";
  readonly of: ThriftType;
}

/** A `map<K, V>` type. */
export interface ThriftMap {
  readonly kind: "map";
  readonly key: ThriftType;
  readonly of: ThriftType;
}

/** A `struct`, `union` or `exception` declaration. */
export interface ThriftStruct extends ThriftBlock {
  readonly kind: "struct" | "union" | "exception";
  /** The fields in declaration order. */
  readonly fields: readonly ThriftField[];
  /** The ids of commented-out fields, such as `// 4: string note`, which by convention must not be reused. */
  readonly removedNumbers: readonly number[];
}

/** A field of a struct, an argument of a function, or an exception that it throws. */
export interface ThriftField extends ThriftDeclaration {
  /** The field id, from -32768 to 32767. Fields without one get -1, -2 and so on, as in Thrift's compiler. */
  readonly id: number;
  /** Whether the file declares the id explicitly. */
  readonly hasId: boolean;
  readonly type: ThriftType;
  /** The declared requiredness, or `default` if there is none. Union fields are always `optional`. */
  readonly requiredness: "required" | "optional" | "default";
  /** The default value after `=`, if any. */
  readonly default: ThriftValue | undefined;
}

/** An `enum` declaration. */
export interface ThriftEnum extends ThriftBlock {
  readonly kind: "enum";
  /** The values in declaration order. If several share a number, decoding returns the first. */
  readonly values: readonly ThriftEnumValue[];
  /** The numbers of commented-out values, such as `// LOST = 3`. */
  readonly removedNumbers: readonly number[];
}

/** One value of an enum. */
export interface ThriftEnumValue extends ThriftDeclaration {
  /** The enum value's 32-bit number. If the file gives none, it is the previous value's plus 1, starting at 0. */
  readonly number: number;
}

/** A Thrift `typedef` declaration: another name for a type. */
export interface ThriftTypedef extends ThriftDeclaration {
  readonly type: ThriftType;
}

/** A Thrift `const` declaration: a named value with its type. */
export interface ThriftConstant extends ThriftDeclaration {
  readonly type: ThriftType;
  readonly value: ThriftValue;
}

/**
 * The value of a constant or default. Depending on its type: a boolean, a number (also for enums), a bigint (`i64`), a
 * string (also `uuid`), bytes (`binary`), an array (lists and sets), or a `Map` (maps, and structs by field name).
 */
export type ThriftValue =
  boolean | number | bigint | string | Uint8Array | readonly ThriftValue[] | ReadonlyMap<ThriftValue, ThriftValue>;

/** A `service` declaration. */
export interface ThriftService extends ThriftBlock {
  readonly kind: "service";
  /** The base service, whose functions this service inherits. */
  readonly extends: ThriftService | undefined;
  /** The service's own functions, without the inherited ones. */
  readonly functions: readonly ThriftFunction[];
}

/** A function of a service. */
export interface ThriftFunction extends ThriftDeclaration {
  /** Whether the function is `oneway`: the server sends no reply, not even an empty one. */
  readonly oneway: boolean;
  readonly returns: ThriftType | "void";
  readonly arguments: readonly ThriftField[];
  /** The range of the argument list, including its parentheses. */
  readonly argumentsSpan: ThriftSpan;
  readonly throws: readonly ThriftField[];
  /** The range of the whole `throws (…)` clause. Undefined if there is none. */
  readonly throwsSpan: ThriftSpan | undefined;
}
