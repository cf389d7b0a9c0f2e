/** Everything that a seed decides, as plain data. Client and server share the contract and the file. */
export interface Scenario {
  readonly library: "zod" | "struct";
  readonly protocol: "grpc" | "protojson" | "thrift";
  /** `proto2` and `handwritten` files follow each field's `declaration`. The others are exported from its `earlier`. */
  readonly file: "handwritten" | "proto2" | "exported" | "exported again" | "exported without comments";
  readonly part: "request" | "reply";
  readonly fields: readonly Field[];
  /** The messages to send. Some are invalid. */
  readonly values: readonly object[];
}

export type Type =
  | { readonly kind: "bool" | "int" | "float" | "string" }
  | { readonly kind: "enum"; readonly hasFallback?: boolean; readonly hasUnspecified?: boolean }
  | { readonly kind: "list" | "record"; readonly of: Type }
  | { readonly kind: "object"; readonly fields: readonly Field[] };

export interface Field {
  readonly name: string;
  readonly type: Type;
  readonly presence: Presence;
  /** The default, if `presence` is `default`. */
  readonly default?: unknown;
  /** How a handwritten file declares the field. Default: `plain`, without a label. */
  readonly declaration?: Declaration;
  /** The field's presence in the contract that was exported. Default: the same as today. */
  readonly earlier?: Presence | "missing";
}

export type Presence = "required" | "optional" | "nullable" | "nullish" | "default";

/**
 * `default` gives the field a default in the file, `narrow` a 32-bit type, and `wrapper` a message with one field. Where
 * a file cannot spell a declaration, such as a `oneof` in Thrift, the field is plain.
 */
export type Declaration = "plain" | "optional" | "required" | "default" | "wrapper" | "oneof" | "narrow" | "missing";

/** The values of every enum. An enumeration may also have {@link fallback}, which handwritten files lack. */
export const choices = ["red", "green"] as const;
export const fallback = "other";

export function isExported({ file }: Scenario): boolean {
  return file.startsWith("exported");
}
