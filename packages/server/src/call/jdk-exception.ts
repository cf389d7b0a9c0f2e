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
