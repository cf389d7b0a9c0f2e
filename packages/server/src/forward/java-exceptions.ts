// Tested in packages/conformance/test/calls/forward-private.test.ts.
import { typeGraphOf } from "@pipit/codec/internal";
import type { Method, RpcError } from "@pipit/core";

/** The text of these exceptions holds paths, addresses and SQL. */
const ioException = /^java\.(?:io|net|nio|sql)\./;

/** These exceptions carry both answers, such as "Sold out", and the faults that they wrap. */
const plainException = /^java\.lang\.(?:Exception|RuntimeException|Throwable)$/;

/** Java's `toString` starts with the class, and so does the text of the exception that Dubbo wraps around an unknown one. */
const className = /\w\.[A-Z]\w*(?:Exception|Error)\b/;

/** Whether a declared error is a Java exception whose text describes a fault, and was not written for the caller. */
export function hasPrivateText({ errors }: Method, { error, serverMessage = "", cause }: RpcError): boolean {
  if (error === undefined) return false;
  const schema = typeGraphOf((errors as Readonly<Record<string, unknown>>)[error])?.schema;
  const name = typeof schema === "object" && schema.type === "struct" ? (schema.name ?? "") : "";
  if (!plainException.test(name)) return ioException.test(name);
  // The Dubbo transport describes a cause as "class: text".
  const wrapped = cause instanceof Error ? cause.message.slice(cause.message.indexOf(": ") + 2) : "";
  return className.test(serverMessage) || (wrapped !== "" && serverMessage.includes(wrapped));
}
