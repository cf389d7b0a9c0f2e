import type { CallRecord } from "../errors/call-record.ts";
import type { Code } from "../errors/code.ts";
import type { Context } from "../contract/context.ts";
import type { Method } from "../contract/contract.ts";
import type { RpcError } from "../errors/rpc-error.ts";

/**
 * Watches calls, for tracing and metrics, at a fraction of the cost of interceptors. Option `observer` of clients and servers; {@link observeProcess}
 * gives one to all of a process. It cannot change the result of a call: what it throws becomes a warning of the process.
 *
 * Each call gets a watch of its own, so its start and its end belong together.
 *
 * @example
 * ```ts
 * const observer: Observer = {
 *   serverCall({ method }) {
 *     const startedMs = performance.now();
 *     return { onEnd: (_, code = "ok") => console.log(method.name, code, performance.now() - startedMs) };
 *   },
 * };
 * ```
 */
export interface Observer {
  /**
   * A client begins a call, which may take several attempts. Runs where the call is made, in the caller's async context. Returns nothing for a call
   * that need not be watched.
   */
  clientCall?(call: ObservedCall): ClientCallWatch | undefined;
  /** An attempt of a call has arrived at a server. Returns nothing for one that need not be watched. */
  serverCall?(call: Context): ServerCallWatch | undefined;
}

/** A call of a client, as it is now. Valid until {@link ClientCallWatch.onEnd} returns. */
export interface ObservedCall {
  readonly method: Method;
  /** The client's target: an address, a list of them, or the name of the service. */
  readonly target: string;
  /** Name of the client's wire protocol: `pipit`, `grpc`, `thrift`, `dubbo`, or `tri` for Dubbo's Triple. */
  readonly protocol: string;
  /** Full name of the method where that protocol spells it differently: `shop.Shop/GetPrice` over gRPC, for `getPrice` of the contract. */
  readonly wireName: string | undefined;
  /** Where its latest attempt went, as `host:port`; undefined before the first. */
  readonly endpoint: string | undefined;
  /** Number of its latest attempt or hedge, from 1; 0 before the first. */
  readonly attempt: number;
  /** Since its start, in milliseconds. */
  readonly elapsedMs: number;
  /** All attempts, waits and hedges. Made when it is read, which costs as much as a tenth of a small call. */
  readonly record: CallRecord;
}

/** What an {@link Observer} wants of one call of a client. */
export interface ClientCallWatch {
  /** The W3C trace context that each attempt sends. Default: that of the call whose handler makes this one. */
  readonly traceparent?: string | undefined;
  /** Sent beside the caller's metadata, which win. An entry with which they are more than 4 KiB, or do not fit, is left out. */
  readonly metadata?: Readonly<Record<string, string>> | undefined;
  /** The call has ended, after all its attempts. `error` is what its caller gets. Runs in any async context. */
  onEnd?(call: ObservedCall, error: RpcError | undefined): void;
}

/** What an {@link Observer} wants of one call at a server. */
export interface ServerCallWatch {
  /**
   * Runs a function of the call, and returns what it returns: interceptors, the handler, and later each step of its generator. For an async context
   * in which all of them run, such as that of the active span.
   */
  run?<T>(fn: () => T): T;
  /** The handler failed unexpectedly, with `error`. The caller gets only the `id`. */
  onError?(error: unknown, id: string): void;
  /**
   * The call was answered, refused or cancelled: the last that this is told of it. After a cancel its handler may still run. `code` is absent after success.
   * Runs in any async context.
   */
  onEnd?(call: Context, code: Code | undefined): void;
}
