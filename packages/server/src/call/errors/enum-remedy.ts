// Tested in test/integration/forward/forward-java.test.ts.
import { isCodecError } from "@pipit/codec";
import { isRpcError, RpcError } from "@pipit/core";

const remedy =
  "If a Java backend has added this enum constant, declare the field in the gateway's contract as `string`, or as an " +
  "`enumeration` with a `fallback`. See docs/protocol-differences.md";

/**
 * Adds the remedy to the logged error of a reply that holds a value which its enumeration lacks. Returns any other
 * error unchanged. A handwritten contract fails when it decodes Java's reply. A generated one keeps the constant's name,
 * and fails when it encodes the reply for the caller.
 */
export function withEnumRemedy(error: unknown): unknown {
  if (!isRpcError(error) || !isCodecError(error.cause) || error.cause.code !== "variant") return error;
  return RpcError.with(error, `${error.message}. ${remedy}`, error);
}
