import type { CallAcceptor, IncomingCall, Method, OutgoingCall, Service } from "@pipit/core";
import type { BuiltInMethod } from "@pipit/core/internal";
import type { MessageFormat } from "@pipit/connection/internal";

/** The path, headers and message encodings of a method's calls. */
export interface MethodFormat {
  /** The method's HTTP/2 request path, `/package.Service/Method`, as spelled in the `.proto` file. */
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
  /** Whether this protocol may claim any request path, so that other protocols on the connection are asked first. */
  readonly takesAny?: boolean | undefined;
  /** A `content-type` that requests may use instead of `application/grpc`. */
  readonly contentType?: string | undefined;
  /** Name of an alternative request header that gives the timeout in milliseconds, used if `grpc-timeout` is absent. */
  readonly timeoutField?: string | undefined;
  /** Whether this protocol's clients fail without connection credit, so that a server must start with a full window. */
  readonly needsFullWindow?: boolean | undefined;
  /** Validates a server's services before it listens. @throws RpcError `failed_precondition` with the mismatches */
  prepare?(services: readonly Service[]): void;
  /** Throws if the method has an option that these formats cannot apply, in a client or a server. */
  checkMethod?(method: Method): void;
  /** Returns a method's path and codecs. @throws RpcError `failed_precondition` if the contract is incompatible */
  of(method: Method): MethodFormat;
  /** Returns the format for one call, if it depends on the endpoint. Must return the same object while it is valid. */
  ofCall?(call: OutgoingCall): MethodFormat | undefined;
  /**
   * Returns the protocol's own request headers for a call with metadata, a key or a tag, as names and values. They
   * replace gRPC's `originalKeyFields`.
   */
  callFields?(call: OutgoingCall): readonly string[];
  /** Finds the method for a request path, if any. @throws RpcError `failed_precondition` on a contract mismatch */
  find(path: string, lookup: Lookup, services?: ListServices): FoundMethod | undefined;
}

/** Finds a server's method by the service and method names in its contract. */
export type Lookup = (service: string, method: string) => Method | undefined;

/** Lists a server's current services. */
export type ListServices = () => readonly Service[];

/** A server's method and its format. */
export interface FoundMethod {
  readonly method: Method;
  readonly format: MethodFormat;
  /** Name of the protocol that the method is served with. Default `grpc`. */
  readonly protocol?: string | undefined;
  /** Whether non-Pipit callers of this method lose calls on a sudden GOAWAY, so that shutdown must delay it briefly. */
  readonly needsNotice?: boolean | undefined;
  /** Name of the protocol's own request header for the routing tag. */
  readonly tagField?: string | undefined;
  /** The method's built-in handler, if the protocol itself implements the method, as for gRPC reflection. */
  readonly builtIn?: BuiltInMethod | undefined;
  /** Whether `method` is only a placeholder, because the request's message names the method. */
  readonly isPlaceholder?: boolean | undefined;
  /** Dispatches the call to the server. Default: `acceptor.onCall`. */
  readonly serve?: ServeCall | undefined;
}

/**
 * A hook that hands an incoming call to the server, adapting it if needed, or refuses it. The hook must not send a
 * reply itself, since that would bypass the server's checks.
 */
export type ServeCall = (call: IncomingCall, acceptor: CallAcceptor) => void;
