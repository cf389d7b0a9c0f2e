// The id under which a server has logged an error's cause. It ends the error's message, which is all that every protocol
// and proxy carries, so its form is specified in docs/spec/wire-protocol.md, and must not change.
import type { RpcError } from "./rpc-error.ts";

/** Returns the message of an error whose cause is logged under `id`. */
export function withErrorId(text: string, id: string): string {
  return `${text}, error id ${id}`;
}

/** The id of an error that a server has sent, if it has logged the cause. */
export function errorIdOf({ serverMessage = "" }: RpcError): string | undefined {
  return errorIdIn(serverMessage);
}

/** The id in a message that {@link withErrorId} has made. */
export function errorIdIn(message: string): string | undefined {
  return /, error id ([\da-f]{16})$/.exec(message)?.[1];
}
