import { isRpcError, RpcError } from "@pipit/core";

/**
 * The error of the calls on a connection that was lost. That of the byte stream, if it is an `RpcError`, already names the peer and the reason.
 *
 * @param advice what the user can check, if the server has not said anything yet
 */
export function lostConnection(address: string, error: Error | undefined, advice = ""): RpcError {
  if (isRpcError(error)) return advice === "" ? error : RpcError.with(error, `${error.message}${advice}`, {});
  const text = error === undefined ? "" : `: ${error.message}`;
  return new RpcError("unavailable", `The connection to ${address} was lost${text}${advice}`, { cause: error });
}
