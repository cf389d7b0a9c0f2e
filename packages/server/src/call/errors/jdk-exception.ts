// Tested in test/integration/forward/forward-java.test.ts.
import { typeGraphOf } from "@pipit/codec/internal";
import type { Method, RpcError } from "@pipit/core";

/**
 * Whether a declared error is an exception of Java's own packages, whose text may hold paths, addresses or SQL. Dubbo
 * marks one that it decodes. Where another protocol carries it, the type that `method` declares has the class's name.
 */
export function isJdkException({ errors }: Method, { error, raisedBy }: RpcError): boolean {
  if (raisedBy === "JDK exception") return true;
  if (error === undefined) return false;
  const schema = typeGraphOf((errors as Readonly<Record<string, unknown>>)[error])?.schema;
  return typeof schema === "object" && schema.type === "struct" && /^javax?\./.test(schema.name ?? "");
}

/** Returns the text of a Java exception if `method` declares its field `detailMessage`, which the caller reads anyway. */
export function declaredJavaMessage({ errors }: Method, { error, data }: RpcError): string | undefined {
  if (error === undefined) return undefined;
  const schema = typeGraphOf((errors as Readonly<Record<string, unknown>>)[error])?.schema;
  if (typeof schema !== "object" || schema.type !== "struct") return undefined;
  const { detailMessage } = Object(data) as { readonly detailMessage?: unknown };
  const isDeclared = schema.fields.some(({ name }) => name === "detailMessage");
  return isDeclared && typeof detailMessage === "string" ? detailMessage : undefined;
}
