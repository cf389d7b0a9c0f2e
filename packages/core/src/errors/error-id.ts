import type { RpcError } from "./rpc-error.ts";

/** The id under which a server has logged an error's cause. It is in the text, which every protocol carries. */
export function errorIdOf({ serverMessage = "" }: RpcError): string | undefined {
  return /, error id ([\da-f]{16})$/.exec(serverMessage)?.[1];
}
