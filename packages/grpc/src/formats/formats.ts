import type { CallAcceptor, IncomingCall, Method, Service } from "@pipit/core";
import type { BuiltInMethod } from "@pipit/core/internal";
import type { MessageFormat } from "@pipit/connection/unstable";

/** The path, headers and message encodings of a method's calls. */
export interface MethodFormat {
  /** `/package.Service/Method`, as spelled in the `.proto` file. */
  readonly path: string;
  /** Additional headers for every request, by name. */
  readonly fields?: Readonly<Record<string, string>> | undefined;
  readonly request: MessageFormat;
  /** The response format. It may decode the reply of a unary call to an `RpcError`, which fails the call. */
  readonly response: MessageFormat;
  /** Declared errors, by their name in the contract. `type` is the full name of the Protobuf message. */
  readonly errors: ReadonlyMap<string, { readonly type: string; readonly format: MessageFormat }>;
  /** A hint that is appended to the error message when a third-party server responds with `unimplemented`. */
  readonly ifUnimplemented?: string | undefined;
}

/** Maps methods to their formats, and request paths to methods. */
export interface Formats {
  /** Whether `find` may match any path. Other protocols on the same connection then take precedence. */
  readonly takesAny?: boolean | undefined;
  /** A `content-type` that requests may use instead of `application/grpc`. */
  readonly contentType?: string | undefined;
  /** A header with the timeout in milliseconds, for requests without `grpc-timeout`. */
  readonly timeoutField?: string | undefined;
  /** Validates a server's services before it listens. @throws RpcError `failed_precondition` with the mismatches */
  prepare?(services: readonly Service[]): void;
  /** The format of a method. @throws RpcError `failed_precondition` if the contract is incompatible */
  of(method: Method): MethodFormat;
  /** The method for a request path; undefined if there is none. @throws the same errors as {@link of} */
  find(path: string, lookup: Lookup): FoundMethod | undefined;
}

/** Finds a server's method by the service and method names in its contract. */
export type Lookup = (service: string, method: string) => Method | undefined;

/** A server's method and its format. */
export interface FoundMethod {
  readonly method: Method;
  readonly format: MethodFormat;
  /** Name of the protocol that the method is served with. Default `grpc`. */
  readonly protocol?: string | undefined;
  /** Whether third-party clients lose calls on GOAWAY. It is then delayed, so that their registry updates first. */
  readonly needsNotice?: boolean | undefined;
  /** Set if the protocol implements the method itself. */
  readonly builtIn?: BuiltInMethod | undefined;
  /** Dispatches the call to the server. Default: `acceptor.onCall`. */
  readonly serve?: ServeCall | undefined;
}

/** Dispatches a call to the server, possibly adapted, or refuses it. Replying would bypass the server's checks. */
export type ServeCall = (call: IncomingCall, acceptor: CallAcceptor) => void;
