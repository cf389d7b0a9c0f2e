import type { CallRecord } from "../errors/call-record.ts";
import type { CallContext } from "./call-context.ts";
import type { Metadata, MetadataInit } from "../errors/metadata.ts";
import type { RpcError } from "../errors/rpc-error.ts";

/** Which calls an overloaded server drops first: `sheddable` ones, then `default` ones. */
export type Criticality = "sheddable" | "default" | "critical";

/** What {@link CallOptions.onEnd} gets. */
export interface CallEnd {
  /** Metadata that came before the first reply, if any. They and the trailers are those of the attempt that decided the call's result. */
  readonly metadata: Metadata | undefined;
  readonly trailers: Metadata | undefined;
  readonly record: CallRecord;
  /** The error that the caller got. Absent if the call succeeded, also if a fallback gave the reply. */
  readonly error?: RpcError | undefined;
}

/** Options of one call. They win over those of `client.service`, of the method, and of the client, in this order. */
export interface CallOptions {
  /** Longest time that the whole call may take, in milliseconds. Default 10 s. Never more than the calling handler has left. */
  readonly timeoutMs?: number | undefined;
  /** Cancels the call: it rejects with `cancelled` and `cause: signal.reason`. */
  readonly signal?: AbortSignal | undefined;
  /** Sent with the call: lower-case names, at most 8 KiB in all. */
  readonly metadata?: MetadataInit | undefined;
  /**
   * Key of a `once` call. A later call with the same key gets the same reply or error, and does not run again, if it reaches the same server or
   * all share a reply store. At most 256 bytes;
   * over gRPC, Latin-1 without line breaks. Default: 128 random bits.
   */
  readonly idempotencyKey?: string | undefined;
  /** For balancer policies that hash: equal keys go to the same endpoint, calls without a key to any. */
  readonly hashKey?: string | undefined;
  /** Inherited by nested calls. Default: that of the calling handler's call, or `"default"`. */
  readonly criticality?: Criticality | undefined;
  /** The context of the handler that this call is made for. Needed only where {@link currentContext} does not find it. */
  readonly context?: CallContext | undefined;
  /**
   * Wait until the deadline for an endpoint that can be reached, instead of failing with `unavailable`. Default: only for one that was lost in the last
   * 30 s, since it may be restarting.
   */
  readonly waitForReady?: boolean | undefined;
  /**
   * For streams of replies of which only the newest count, such as prices: how many of them wait for a slow reader, who never gets older ones.
   * Default: all wait, and the server waits for the reader.
   */
  readonly newest?: number | undefined;
  /**
   * Called once, with the first metadata that come before a reply. If the call is retried, `onEnd` has those of the attempt that answered.
   */
  readonly onMetadata?: ((metadata: Metadata) => void) | undefined;
  /** Called once, after success or failure, however many attempts there were. Cannot change the result. */
  readonly onEnd?: ((end: CallEnd) => void) | undefined;
}
