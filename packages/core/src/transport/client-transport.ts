// For those who write `Transport.connect`: its options, the connection, and a call on it.
import type { ByteConnectOptions, StreamPeer } from "./byte-stream.ts";
import type { AsyncScope } from "../system/async-scope.ts";
import type { Method } from "../contract/contract.ts";
import type { Metadata } from "../metadata/metadata.ts";
import type { Handled, RpcError } from "../errors/rpc-error.ts";
import type { EndOptions, LoadReport, RetryMark, ServerIdentity } from "./both-ends.ts";

/** Options of {@link Transport.connect}. */
export interface ConnectOptions extends EndOptions {
  readonly handler: ConnectionHandler;
  /** The name that the server's certificate must be for. Default: the host of the address. */
  readonly serverName?: string | undefined;
  /** @internal See {@link ByteConnectOptions.serverNameOption}. */
  readonly serverNameOption?: string | undefined;
  /** The client's option `proxy`. Pass it on to {@link ByteTransport.connect}. */
  readonly proxy?: ByteConnectOptions["proxy"];
  /** @internal See {@link ByteConnectOptions.isHttp}. */
  readonly isHttp?: boolean | undefined;
  /** @internal The client's option `authority`. */
  readonly authority?: string | undefined;
  /** @internal The target's URL, or `//name:port` if DNS resolved it. Has no trailing slash if the protocol is HTTP. */
  readonly url?: string | undefined;
  /** Longest time until the connection is ready, in milliseconds. */
  readonly connectTimeoutMs: number;
  /** @internal Whether a slow DNS lookup gets time beyond `connectTimeoutMs`. Called when that timeout expires. */
  readonly awaitsLookup?: (() => boolean) | undefined;
}

/** Events of a connection, for its owner, the client's channel. */
export interface ConnectionHandler {
  /** Called when the connection is established and can send calls. */
  onReady(): void;
  /** Called when the server reports its load, at most every 100 ms. */
  onLoad(load: LoadReport): void;
  /**
   * Called when the connection's capacity for calls changes although no call started or ended: the server acknowledged
   * a cancellation, or its stream limit is now reached ({@link ClientConnection.isNarrow}).
   */
  onRoom?(): void;
  /** Called when the server starts draining: start no more calls. Unaccepted calls fail with `handled: "no"`. */
  onDraining(): void;
  /** @internal Called when a connection that cannot ping may be dead. Open calls stay, and new calls use another one. */
  onSilent?(): void;
  /**
   * The connection is closed, and every call on it has ended. Called exactly once, last. `error` is undefined if we
   * closed it.
   */
  onClosed(error: RpcError | undefined): void;
}

/** The client's end of a connection. */
export interface ClientConnection {
  readonly address: string;
  readonly state: "connecting" | "ready" | "draining" | "closed";
  /** The server's identity, once it is received. If the protocol has none, `once` calls are never resent. */
  readonly server: ServerIdentity | undefined;
  /** The remote end of the connection, once known. Credentials are sent only to a peer that is `secure` or `local`. */
  readonly peer: StreamPeer | undefined;
  /** Whether the server has sent any data on this connection. Needed only if servers send no id in the handshake. */
  readonly heard?: boolean | undefined;
  /** Whether further calls must wait for the server's handshake. They fail over if it never arrives. */
  readonly awaitsHandshake?: boolean | undefined;
  /** When data last arrived, on the clock of {@link ConnectOptions}. Default: only replies count as activity. */
  readonly receivedAtMs?: number | undefined;
  /**
   * Sends a ping, whose answer updates {@link receivedAtMs} even while handlers are busy. Returns false if no ping may
   * be sent now. Without this method, the client takes longer to detect a stall and hedge idempotent calls.
   */
  ping?(): boolean;
  /** Number of calls on this connection that have not ended. */
  readonly openCalls: number;
  /** @internal The number of calls started so far. Needed only if an unused connection keeps receiving data. */
  readonly callCount?: number | undefined;
  /** @internal Whether one-way calls that have succeeded may still be in transit. Undefined if that is not tracked. */
  readonly hasOneways?: boolean | undefined;
  /** Whether one more call may be started now. */
  readonly available: boolean;
  /** @internal How many more calls may start while it is {@link available}. Default: what `limits.maxStreams` leaves. */
  readonly freeStreams?: number | undefined;
  /**
   * Whether the connection has reached the server's limit of concurrent streams, and that limit is below the client's
   * own `limits.maxStreams`. The client then opens another connection; if this is absent, calls wait instead. Call
   * {@link ConnectionHandler.onRoom} if this becomes true without a new call.
   */
  readonly isNarrow?: boolean | undefined;
  /**
   * Starts a call, encoding its request synchronously. Events are never delivered from inside `start`.
   *
   * @throws RpcError `invalid_argument` if the request cannot be encoded; nothing was sent then
   */
  start(call: OutgoingCall): OutgoingStream;
  /** Starts no more calls, lets the open ones end, then closes. */
  close(): void;
  /** @internal Like {@link close}, for a server that may be too busy for a ping. Needed only if `close` pings the server. */
  closeWithoutPing?(): void;
  /** @internal For a pool with one call per socket. If it stays silent, this is called instead of replacing it. */
  closeIdleSockets?(): void;
  /** Closes now: open calls fail with `unavailable`. */
  destroy(error?: RpcError): void;
}

/**
 * One attempt of a call: the data to send, and the callbacks for its events. Exactly one of `onReply` and `onFailure`
 * is called, once, unless the call is cancelled.
 */
export interface OutgoingCall {
  readonly method: Method;
  /** The request message of a call with a single request; unused if the call streams its requests. */
  readonly request: unknown;
  /**
   * The request in already encoded form, as for a delayed call or a retry. If set, the transport sends these bytes
   * instead of encoding `request`. They come from its own `encodeRequest` or `takeRequestBytes`.
   */
  requestBytes: Uint8Array | undefined;
  /** @internal The {@link CallFailure.sentRequests} of an earlier attempt. Send them before `onAccepted`. */
  readonly sentRequests?: readonly Uint8Array[] | undefined;
  /** Milliseconds until the deadline; Infinity if there is none. Read when the request is written. */
  readonly leftMs: number;
  readonly metadata: Metadata | undefined;
  readonly idempotencyKey: string | undefined;
  /** A protocol that carries the idempotency key must carry this mark too. */
  readonly retryMark?: RetryMark | undefined;
  /** Number of the attempt, from 1. */
  readonly attempt: number;
  /** Retry budget delegated to the server for its nested calls. */
  readonly retriesLent: number;
  /** The call's priority for load shedding: 0 sheddable, 1 default, 2 critical. */
  readonly criticality: 0 | 1 | 2;
  readonly traceparent: string | undefined;
  /** The call's routing tag, already validated. A protocol that cannot carry it ignores it. */
  readonly tag?: string | undefined;
  /** False if the call must not fall back to an untagged server. */
  readonly tagFallback?: boolean | undefined;
  /** @internal The registry metadata of the instance that this attempt is sent to. */
  readonly instanceMetadata?: object | undefined;
  /**
   * The caller's async context, in which the transport must decode replies and error data so that the user's schemas
   * run in it. Undefined if no user-supplied schema validates them.
   */
  readonly validatorScope?: AsyncScope | undefined;

  /**
   * The server accepted a streaming call. Required: the client sends no request item before it, and times out without
   * it. If the protocol has no such event, call it once the call is sent; the call is not retried after its first item.
   */
  onAccepted(): void;
  /** Response headers arrived. `isErrorPage` marks those of an HTTP error response, which a proxy may have sent. */
  onMetadata(metadata: Metadata, isErrorPage?: boolean): void;
  /** A streamed reply arrived. The client calls `release` with `bytes` when it is consumed. */
  onItem(item: unknown, bytes: number): void;
  /** Flow control allows more request items. */
  onWritable(): void;
  /**
   * The call succeeded. `reply` is undefined for reply streams. Pass `undefined` as `retriesReturned` if the protocol
   * does not report the remaining retry budget; the whole budget is then returned to the caller.
   */
  onReply(reply: unknown, trailers: Metadata | undefined, retriesReturned: number | undefined): void;
  /** The call failed. */
  onFailure(failure: CallFailure): void;
}

/** A failed attempt, as reported by the connection. */
export interface CallFailure {
  /** The attempt's error, with its status code, message, trailers, and any declared error name and data. */
  readonly error: RpcError;
  /**
   * Whether the server's handler ran. `"no"` needs proof that no application can produce, such as a refused stream. A
   * status code alone, even `unimplemented`, is `"maybe"`: the client then tries other servers for `safe` and
   * `idempotent` methods.
   */
  readonly handled: Handled;
  /** The server rejected the call before any interceptor or handler saw it, so it can be retried transparently. */
  readonly refused: boolean;
  /**
   * Whether the server's HTTP/2 layer refused the stream. The client retries such a call a few times at once, outside
   * the retry budget and the attempt count (gRFC A6).
   */
  readonly streamRefused?: boolean | undefined;
  /** @internal Whether the call's own socket was lost, on a connection that is a pool of sockets. */
  readonly isConnectionLost?: boolean | undefined;
  /** @internal All encoded messages that a refused request stream had sent, so that it can still be retried. */
  readonly sentRequests?: readonly Uint8Array[] | undefined;
  /** The unused part of the retry budget given to the server; the whole budget if the protocol does not report it. */
  readonly retriesReturned: number;
}

/** The caller's handle on a started call. */
export interface OutgoingStream {
  /** Whether flow control allows another request item. If not, `onWritable` follows. */
  readonly writable: boolean;
  /**
   * Sends a request item.
   *
   * @throws RpcError `invalid_argument` if it cannot be encoded; the call is still open
   */
  send(item: unknown): void;
  /** @internal The size of the item that was sent last, in bytes, so that fewer long items are sent per turn. */
  readonly lastItemBytes?: number;
  /** @internal What the transport waits for before it can send the call, if anything. A timeout's error names it. */
  readonly awaited?: string | undefined;
  /** Half-closes the stream: no more request items follow. */
  endInput(): void;
  /** Returns the bytes of consumed reply items to the flow control window. */
  release(bytes: number): void;
  /**
   * Reports that the caller waits for the next reply item, which must arrive even if unread items of other streams have
   * used up the memory limits. The caller waits for the first item from the start, without a report.
   */
  demand?(): void;
  /** Cancels the call at the server. No more events are delivered for it. Safe to call more than once. */
  cancel(): void;
  /** The encoded request, for another attempt; undefined if it is no longer kept. */
  takeRequestBytes(): Uint8Array | undefined;
}
