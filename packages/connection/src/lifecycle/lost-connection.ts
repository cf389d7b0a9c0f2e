import { isRpcError, RpcError } from "@pipit/core";

/**
 * The error for the calls of a lost connection. An `RpcError` from the byte stream already names peer and reason.
 *
 * @param advice text to append, such as a likely cause
 */
export function lostConnection(address: string, error: Error | undefined, advice = ""): RpcError {
  if (isRpcError(error)) return advice === "" ? error : RpcError.with(error, `${error.message}${advice}`, {});
  const text = error === undefined ? "" : `: ${error.message}`;
  return new RpcError("unavailable", `The connection to ${address} was lost${text}${advice}`, { cause: error });
}
