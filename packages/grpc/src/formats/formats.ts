import type { CallAcceptor, IncomingCall, Method, Service } from "@pipit/core";
import type { BuiltInMethod } from "@pipit/core/internal";
import type { MessageFormat } from "@pipit/connection/unstable";

/** How the calls of a method travel. */
export interface MethodFormat {
  /** `/package.Service/Method`, as the `.proto` spells it. */
  readonly path: string;
  /** Header fields that every request has beside gRPC's, by name. */
  readonly fields?: Readonly<Record<string, string>> | undefined;
  readonly request: MessageFormat;
  /** Decodes the one reply of a call to an `RpcError` if the server has sent an error in its place. */
  readonly response: MessageFormat;
  /** Declared errors, by their name in the contract. `type` is the full name of the message. */
  readonly errors: ReadonlyMap<string, { readonly type: string; readonly format: MessageFormat }>;
  /** What to check when a server that is none of ours says that it has no such method. Part of the error's message. */
  readonly ifUnimplemented?: string | undefined;
}

/** Finds the formats of methods. */
export interface Formats {
  /** Whether it may have a method for any path. Other protocols on the same connection are then asked first. */
  readonly takesAny?: boolean | undefined;
  /** What requests may have as `content-type` in place of `application/grpc`, if there is anything. */
  readonly contentType?: string | undefined;
  /** The header field that has the milliseconds of a call without `grpc-timeout`, if there is any. */
  readonly timeoutField?: string | undefined;
  /** Called before the port of a server with these services opens. @throws RpcError `failed_precondition` if it cannot serve them, with the reasons */
  prepare?(services: readonly Service[]): void;
  /** @throws RpcError `failed_precondition` that says what of the contract does not fit */
  of(method: Method): MethodFormat;
  /** The method for the path of a request; undefined if there is none. @throws RpcError as {@link of} */
  find(path: string, lookup: Lookup): FoundMethod | undefined;
}

/** Finds a method of a server by the names in its contract. */
export type Lookup = (service: string, method: string) => Method | undefined;

/** A method of a server, and how its calls travel. */
export interface FoundMethod {
  readonly method: Method;
  readonly format: MethodFormat;
  /** Name of the protocol that its messages belong to. Default: `grpc`. */
  readonly protocol?: string | undefined;
  /**
   * Whether clients of others lose calls when the server tells them that it leaves. So they get a moment to learn it from their registry before.
   */
  readonly needsNotice?: boolean | undefined;
  /** Set if the protocol implements the method itself. */
  readonly builtIn?: BuiltInMethod | undefined;
  /** Passes the call on to the server. Default: `acceptor.onCall`. */
  readonly serve?: ServeCall | undefined;
}

/** Passes a call on to the server, perhaps adapted, or refuses it. Never answers it: that would bypass the server's checks. */
export type ServeCall = (call: IncomingCall, acceptor: CallAcceptor) => void;
