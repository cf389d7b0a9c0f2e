import type { MethodKind } from "@pipit/core";
import type { ProtoEnum, ProtoFile, ProtoMessage, ProtoMethod } from "@pipit/protobuf";

/** A type that has a declaration in a `.proto` file. */
export type DeclaredType = ProtoMessage | ProtoEnum;

/** The messages and enums that the fields of a type use. */
export function typesUsedBy(type: DeclaredType): readonly DeclaredType[] {
  return type.kind === "enum" ? [] : type.fields.map((field) => field.type).filter((part) => typeof part === "object");
}

/** The types that a file or message declares, including nested ones. */
export function declaredIn({ types }: ProtoFile | ProtoMessage): readonly DeclaredType[] {
  return types.flatMap((type) => (type.kind === "enum" ? [type] : [type, ...declaredIn(type)]));
}

/** The kind of contract method that corresponds to an `rpc`. */
export function kindOf({ requestStream, responseStream }: ProtoMethod): MethodKind {
  if (requestStream) return responseStream ? "bidi" : "client_stream";
  return responseStream ? "server_stream" : "unary";
}
