import type { CallAcceptor, Method } from "@pipit/core";
import type { MessageFormat } from "@pipit/connection/unstable";
import type { Protocol } from "../protocol/protocol.ts";

/** How the calls of a method travel. */
export interface MethodFormat {
  /** Name of the function, in UTF-8. */
  readonly name: Uint8Array;
  /** The name that a client writes: behind that of the service and a colon if several services share a connection. */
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

/** Finds the formats of methods. */
export interface Formats {
  /** @throws RpcError `failed_precondition` that says what of the contract does not fit */
  of(method: Method, protocol: Protocol): MethodFormat;
  /** The method of a server for a name on the wire; undefined if there is none. @throws RpcError if there are several, and as {@link of} */
  find(name: string, acceptor: CallAcceptor): Method | undefined;
  /** Called before a server listens. @throws RpcError `failed_precondition` that says what of its services does not fit */
  check?(acceptor: CallAcceptor): void;
}
