import type { CallAcceptor, Method } from "@pipit/core";
import type { MessageFormat } from "@pipit/connection/unstable";
import type { Protocol } from "../protocol/protocol.ts";

/** The wire format of a method's calls. */
export interface MethodFormat {
  /** Name of the function, in UTF-8. */
  readonly name: Uint8Array;
  /** The name that a client sends: `Service:function` for a multiplexed service, otherwise the function name. */
  readonly calledAs: Uint8Array;
  /** Whether there is no reply at all, not even an empty one. */
  readonly isOneway: boolean;
  /** The struct of the arguments. */
  readonly request: MessageFormat;
  /** The struct of a result, which has the reply in field 0, or nothing if there is none. */
  readonly response: MessageFormat;
  /** Declared errors by their name in the contract: the struct of a result that has the error in the field `id`. */
  readonly errors: ReadonlyMap<string, { readonly id: number; readonly format: MessageFormat }>;
}

/** Looks up the wire formats of methods. */
export interface Formats {
  /** @throws RpcError `failed_precondition` that lists where the contract is incompatible with the IDL */
  of(method: Method, protocol: Protocol): MethodFormat;
  /** The server's method for a function name, if any. @throws RpcError if ambiguous, and as {@link of} */
  find(name: string, acceptor: CallAcceptor): Method | undefined;
  /** Checks the services before listening. @throws RpcError `failed_precondition` that lists the mismatches */
  check?(acceptor: CallAcceptor): void;
}
