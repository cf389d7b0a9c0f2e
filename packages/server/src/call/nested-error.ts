// Which errors of another service a caller may read, through `forward` and `RpcError.forward`. Tested in:
// - test/integration/forward/forward.test.ts
// - test/integration/forward/forward-java.test.ts
import { typeGraphOf } from "@pipit/codec/internal";
import type { Code, Method, RpcError } from "@pipit/core";
import { faultCodes } from "./handler-error.ts";

/**
 * Frameworks reject calls with these codes, before a handler runs. Dubbo then sends a stack trace or its address, and
 * Pipit describes the backend's side of an incompatible contract.
 */
const rejectionCodes: readonly Code[] = ["invalid_argument", "resource_exhausted", "failed_precondition"];

/** Whether the backend meant an error for the caller. Any other error is a fault, whose text may be confidential. */
export function isAnswer({ code, handled, serverMessage, error, details, retryAfterMs, raisedBy }: RpcError): boolean {
  if (raisedBy === "token service") return false;
  if (error !== undefined) return true;
  // Proxies and Java servers put addresses and stack traces into the text of a fault.
  if (serverMessage === undefined || raisedBy === "JSON page" || faultCodes.includes(code)) return false;
  if (handled !== "no" || !rejectionCodes.includes(code)) return true;
  // Validation issues and a delay are meant for the caller.
  return retryAfterMs !== undefined || (details?.length ?? 0) > 0;
}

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
