import type { CallAcceptor, Method } from "@pipit/core";
import type { MessageFormat } from "@pipit/connection/internal";
import type { Protocol } from "../protocol/protocol.ts";

/** The Thrift function name and the request, response and error codecs for the calls of one method. */
export interface MethodFormat {
  /** Name of the function, in UTF-8. */
  readonly name: Uint8Array;
  /** The name that a client sends: `Service:function` for a multiplexed service, otherwise the function name. */
  readonly calledAs: Uint8Array;
  /** Whether there is no reply at all, not even an empty one. */
  readonly isOneway: boolean;
  /** The codec for the request: the Thrift struct that holds the function's arguments. */
  readonly request: MessageFormat;
  /** The codec for the reply: the Thrift result struct, with the return value in field 0, or empty for `void`. */
  readonly response: MessageFormat;
  /** The method's declared exceptions by error name, each with its field id in the Thrift reply and its codec. */
  readonly errors: ReadonlyMap<string, { readonly id: number; readonly format: MessageFormat }>;
}

/** Maps between the methods of contracts and Thrift functions, and provides each method's codecs. */
export interface Formats {
  /** Returns a method's codecs. @throws RpcError `failed_precondition` that lists its mismatches with the IDL */
  of(method: Method, protocol: Protocol): MethodFormat;
  /** Finds the served method for a Thrift function name. @throws RpcError if ambiguous or incompatible with the IDL */
  find(name: string, acceptor: CallAcceptor): Method | undefined;
  /** Checks the services before listening. @throws RpcError `failed_precondition` that lists the mismatches */
  check?(acceptor: CallAcceptor): void;
}
