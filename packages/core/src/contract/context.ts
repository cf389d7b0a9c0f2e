import type { InferInput } from "@pipit/codec";
import type { CallContext } from "./call-context.ts";
import type { Code } from "../errors/code.ts";
import type { Method } from "./contract.ts";
import type { Metadata } from "../errors/metadata.ts";
import type { RpcError } from "../errors/rpc-error.ts";

/** The caller, as the transport and `authenticate` know it. */
export interface Peer {
  /** `host:port` or `unix:/path`. */
  readonly address: string;
  /**
   * Whether this connection is encrypted or cannot leave the machine. Behind a proxy on the same machine it is always true,
   * even if the caller reached the proxy in plaintext.
   */
  readonly secure: boolean;
  /** What `authenticate` returned for this connection; undefined if the server has none. */
  readonly identity: unknown;
}

/** Options of {@link Context.error}. */
export interface DeclaredErrorOptions {
  readonly message?: string | undefined;
  /** Default `"failed_precondition"`. */
  readonly code?: Code | undefined;
}

/** Second argument of every handler; its members may be taken out of it: `({ id }, { signal, error }) => …`. Valid until the call ends. */
export interface Context<E = {}> extends CallContext {
  /**
   * Fires when the caller cancels or disconnects, or when the deadline passes. A disconnect does not end `once` and one-way calls. Made on first
   * use.
   */
  readonly signal: AbortSignal;
  /** When the call must have ended, on the server's monotonic clock; Infinity if there is no deadline. */
  readonly deadlineMs: number;
  /** Milliseconds until the deadline: 0 when it has passed, Infinity if there is none. */
  remainingMs(this: void): number;
  /** The caller's metadata. */
  readonly metadata: Metadata;
  /** Whether the caller has sent any, for those who watch every call: to read {@link metadata} costs a tenth of a small one. */
  readonly hasMetadata?: boolean | undefined;
  /** Sent before the first reply; changing them after that throws. */
  readonly replyMetadata: Metadata;
  /** Sent with the end of the call. */
  readonly trailers: Metadata;
  readonly method: Method;
  readonly peer: Peer;
  /** The user that the server's `identify` returned for this call; undefined if the server has no such hook. */
  readonly user?: unknown;
  /** Name of the wire protocol that the call came by: `pipit`, `grpc`, `thrift`, `dubbo`, or `tri` for Dubbo's Triple. */
  readonly protocol?: string | undefined;
  /** Full name of the method where that protocol spells it differently: `shop.Shop/GetPrice` over gRPC, for `getPrice` of the contract. */
  readonly wireName?: string | undefined;
  /** Number of this attempt, from 1. */
  readonly attempt: number;
  /** Key of a `once` call. */
  readonly idempotencyKey: string | undefined;
  /**
   * For `once` calls: the transaction of the `ReplyStore`, if it has one. What the handler does in it is committed together with the reply.
   */
  readonly transaction: unknown;
  /** Makes a declared error to throw: `throw context.error("notFound", { id })`. */
  error<N extends keyof E & string>(
    this: void,
    name: N,
    data: InferInput<E[N]>,
    options?: DeclaredErrorOptions,
  ): RpcError;
}
