import type { ByteTransport, ListenAddress, StreamPeer } from "./byte-stream.ts";
import type { Clock } from "../system/clock.ts";
import type { AsyncScope } from "../support/async-scope.ts";
import type { Context } from "../contract/context.ts";
import type { Method, Service } from "../contract/contract.ts";
import type { Metadata } from "../errors/metadata.ts";
import type { Random } from "../system/random.ts";
import type { Handled, RpcError } from "../errors/rpc-error.ts";
import type { SessionLimits } from "./limits.ts";
import type { Wire } from "./wire.ts";

/*
 * The interface between client or server and the wire protocol: calls with values, not bytes. Pipit's own protocol is one transport; gRPC's
 * or Thrift's could be others. A client uses `Transport.connect`, a server `Transport.listen`.
 *
 * Events are method calls on the object that was passed in, which needs no emitter, closure or promise per call.
 */

/** Connects to servers, and listens for clients. */
export interface Transport {
  readonly name: string;
  /** What it takes to share a port with other transports: the byte streams that it would listen with, and its protocol. */
  readonly streams?: ByteTransport | undefined;
  readonly wire?: Wire | undefined;
  /**
   * Opens a connection. If its `available` is true, calls can be started before `onReady`, and the transport queues them. Network errors
   * are not thrown but reported by `onClosed`.
   */
  connect(address: string, options: ConnectOptions): ClientConnection;
  /**
   * Encodes the request of a call that cannot be sent yet, so that later changes to the caller's object do not change what is sent. The bytes come
   * back as {@link OutgoingCall.requestBytes}, and nobody else reads them. Default: Pipit's own encoding.
   *
   * @throws RpcError `invalid_argument` when the request does not encode
   */
  encodeRequest?(method: Method, request: unknown): Uint8Array;
  /** The full name of a method where the protocol spells it differently: `shop.Shop/GetPrice` for `getPrice`. Default: that of the contract. */
  wireName?(method: Method): string | undefined;
  /**
   * Whether the protocol can carry this metadata entry. The client asks before it adds an observer's metadata, such as
   * `baggage`, and leaves out what cannot be sent. Default: every entry can be sent.
   */
  canSendMetadata?(name: string, value: string): boolean;
  /** Rejects with an `RpcError` that names the address when it cannot listen. */
  listen(where: ListenAddress, options: ListenOptions): Promise<Listener>;
}

/** Options that both ends have. */
export interface EndOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly limits: SessionLimits;
}

/** Options of {@link Transport.connect}. */
export interface ConnectOptions extends EndOptions {
  readonly handler: ConnectionHandler;
  /** The name that the server's certificate must be for. Default: the host of the address. */
  readonly serverName?: string | undefined;
  /** Longest time until the connection is ready, in milliseconds. */
  readonly connectTimeoutMs: number;
}

/** Events of a connection, for its owner, the client's channel. */
export interface ConnectionHandler {
  /** The connection is open, and calls are sent. */
  onReady(): void;
  /** The server reports its load. At most every 100 ms. */
  onLoad(load: LoadReport): void;
  /** A full connection takes calls again, though no call has just ended: the server has freed the slot of a cancelled one. Or it is {@link ClientConnection.isNarrow}. */
  onRoom?(): void;
  /** The server drains: start no more calls here. Those that it did not accept fail with `handled: "no"`. */
  onDraining(): void;
  /** The connection is closed, and every call on it has ended. Called exactly once, last. `error` is undefined if we closed it. */
  onClosed(error: RpcError | undefined): void;
}

/** The load that a server reports. */
export interface LoadReport {
  /** Mean delay of its event loop in the last second, in milliseconds. */
  readonly eventLoopDelayMs: number;
  /** Calls running or queued. */
  readonly inFlight: number;
}

/** Identity of a server process. A restart changes the generation. */
export interface ServerIdentity {
  readonly id: string;
  readonly generation: string;
}

/** The client's end of a connection. */
export interface ClientConnection {
  readonly address: string;
  readonly state: "connecting" | "ready" | "draining" | "closed";
  /** Undefined until the server has told it, and for ever where the wire does not tell it: a `once` call is then never sent again. */
  readonly server: ServerIdentity | undefined;
  /** Undefined until it is known. Credentials are only sent to a peer that is `secure` or `local`. */
  readonly peer: StreamPeer | undefined;
  /** Whether the server has sent anything. Needed only where it does not tell its identity. */
  readonly heard?: boolean | undefined;
  /** When the server last sent anything, on the clock of {@link ConnectOptions}. Default: only answered calls show that it lives. */
  readonly receivedAtMs?: number | undefined;
  /**
   * Asks the server for a sign of life, which it gives also while its handlers are busy, and which changes {@link receivedAtMs}. Returns false if
   * it must not be asked now. Where a wire has no such question, a silence must last longer until calls that may run twice are sent elsewhere as well.
   */
  ping?(): boolean;
  /** Calls that have not ended. */
  readonly openCalls: number;
  /** Whether one more call may be started now. */
  readonly available: boolean;
  /**
   * Whether the server has let this connection carry fewer calls than the client's `limits.maxStreams`, and it carries them all: then the client opens
   * another one beside it. Call {@link ConnectionHandler.onRoom} when it has become so without a new call. Default: calls wait for room.
   */
  readonly isNarrow?: boolean | undefined;
  /**
   * Starts a call: the request is encoded before this returns. Events follow, never from inside `start`.
   *
   * @throws RpcError `invalid_argument` when the request does not encode; nothing was sent then
   */
  start(call: OutgoingCall): OutgoingStream;
  /** Starts no more calls, lets the open ones end, then closes. */
  close(): void;
  /** Closes now: open calls fail with `unavailable`. */
  destroy(error?: RpcError): void;
}

/**
 * One attempt of a call: what the connection needs to send it, and the methods that it reports events to. Exactly one of `onReply` and
 * `onFailure` is called, once, unless the call is cancelled.
 */
export interface OutgoingCall {
  readonly method: Method;
  /** The one request message; unused by streams of requests. */
  readonly request: unknown;
  /** The encoded request, from `encodeRequest` or `takeRequestBytes` of the same transport, which is sent instead of encoding `request`. */
  requestBytes: Uint8Array | undefined;
  /** Time until the call must have ended, in milliseconds; Infinity if there is no deadline. Read when the request is written. */
  readonly leftMs: number;
  readonly metadata: Metadata | undefined;
  readonly idempotencyKey: string | undefined;
  /** From 1. */
  readonly attempt: number;
  /** Retries lent to the server for nested calls. */
  readonly retriesLent: number;
  /** 0 sheddable, 1 default, 2 critical. */
  readonly criticality: 0 | 1 | 2;
  readonly traceparent: string | undefined;
  /**
   * Where the call was made, if functions of the caller validate what the server sends: replies and the data of declared errors are then
   * decoded there. Undefined for all other calls.
   */
  readonly validatorScope?: AsyncScope | undefined;

  /**
   * The handler started (streaming kinds only). Must be called, since the client sends no request item before, and gives a call up that no server
   * accepts. A wire that does not tell calls it as soon as the call is sent; from the first item on the call is then never sent elsewhere.
   */
  onAccepted(): void;
  /** Metadata came before the first reply. */
  onMetadata(metadata: Metadata): void;
  /** One reply of a stream came. Call `release` with `bytes` when it is consumed. */
  onItem(item: unknown, bytes: number): void;
  /** There is room for more request items. */
  onWritable(): void;
  /**
   * The call succeeded. `reply` is undefined for streams of replies, and `retriesReturned` where the wire does not tell it: then all that were
   * lent are back.
   */
  onReply(reply: unknown, trailers: Metadata | undefined, retriesReturned: number | undefined): void;
  /** The call failed. */
  onFailure(failure: CallFailure): void;
}

/** How a call failed, as the connection knows it. */
export interface CallFailure {
  /** Code, message, declared error, data, trailers; `handled` says whether it may have run. */
  readonly error: RpcError;
  /**
   * `"no"` needs proof that no application can produce, such as a refused stream. A status code alone is `"maybe"`,
   * also `unimplemented`: the client then tries other servers for `safe` and `idempotent` methods.
   */
  readonly handled: Handled;
  /** The server refused it before any interceptor or handler saw it, so it may be sent elsewhere at no cost. */
  readonly refused: boolean;
  /** It was refused only since the server did not know the method's schemas, which it is told when the call is sent there again. */
  readonly rebinds?: boolean | undefined;
  /** How many of the call's `retriesLent` are back: all of them where the wire does not tell it. */
  readonly retriesReturned: number;
}

/** The caller's handle on a started call. */
export interface OutgoingStream {
  /** Whether there is room for another request item. If not, `onWritable` follows. */
  readonly writable: boolean;
  /**
   * Sends a request item.
   *
   * @throws RpcError `invalid_argument` when it does not encode; the call is still open
   */
  send(item: unknown): void;
  /** No more request items. */
  endInput(): void;
  /** Gives the server credit for consumed reply items. */
  release(bytes: number): void;
  /** Cancels the call at the server. No more events come. May be called again. */
  cancel(): void;
  /** The encoded request, for another attempt; undefined if it is no longer kept. */
  takeRequestBytes(): Uint8Array | undefined;
}

/** Options of {@link Transport.listen}. */
export interface ListenOptions extends EndOptions {
  readonly acceptor: CallAcceptor;
  readonly identity: ServerIdentity;
  /** Most connections open at once; further ones are refused. Default: no bound. */
  readonly maxConnections?: number | undefined;
}

/** Accepts connections and calls. The server implements it. */
export interface CallAcceptor {
  /**
   * The method as this server declares it; undefined if it has none. Its messages lack the validators of the contract:
   * the server runs those itself.
   */
  lookup(service: string, method: string): Method | undefined;
  /** All services that users added, for wires with names of their own, health checks or reflection. */
  services?(): readonly Service[];
  /** A peer connected. Returns its identity, which every context of its calls gets. A throw or rejection refuses the connection. */
  authenticate?(peer: StreamPeer): unknown;
  /** {@link authenticate} threw `error` or did not answer in time. The peer is not told why. */
  onTurnedAway?(peer: StreamPeer, error: unknown): void;
  /** A call arrived. Its message is not decoded yet. End it exactly once, by `reply`, `end`, `fail` or `refuse`. */
  onCall(call: IncomingCall): void;
  /** Whether `GET /readyz` answers 200. */
  ready(): boolean;
  /** The load to report to a client now; undefined to send none. */
  load(): LoadReport | undefined;
}

/** A listening end. */
export interface Listener {
  /** `host:port`, `[v6]:port` or `unix:/path`. */
  readonly address: string;
  readonly host: string;
  readonly port: number;
  /** Open connections. */
  readonly connections: number;
  /** Accepts no more connections, sends a go-away on the open ones, and refuses later calls. Resolves when all are closed. */
  drain(): Promise<void>;
  /** Closes all connections: open calls fail with `unavailable` for their callers. */
  destroy(): void;
}

/** The connection that calls come from: one object for all of its calls, where the acceptor can count without a look-up. */
export interface CallSource {
  /** How many of its calls are running. Only the acceptor changes it. */
  running: number;
}

/** Events of one call at the server. */
export interface IncomingHandler {
  /** One request item came. Call `release` with `bytes` when it is consumed. */
  onItem(item: unknown, bytes: number): void;
  onInputEnd(): void;
  /** There is room for more reply items. */
  onWritable(): void;
  /** The caller has cancelled the call, or the connection is closed. */
  onCancel(reason: RpcError): void;
}

/**
 * Implements a method that belongs to a protocol, such as gRPC's reflection. The server runs it like any handler: with its
 * limits, access checks, interceptors, deadline and error handling.
 */
export interface BuiltInMethod {
  /** A handler for the kind of {@link IncomingCall.method}. */
  readonly handler: (input: unknown, context: Context) => unknown;
  /** The method that `identify` and `authorize` are asked about. Default: the method of the call. */
  readonly authorizeAs?: Method | undefined;
  /** Skips `authorize` and interceptors, but not `identify`. Default false. */
  readonly isPublic?: boolean | undefined;
}

/** A call at the server. Exactly one of `reply`, `end`, `fail`, `refuse` ends it; later ones are dropped. */
export interface IncomingCall {
  readonly method: Method;
  /** Set if the method belongs to the protocol, and did not come from {@link CallAcceptor.lookup}. */
  readonly builtIn?: BuiltInMethod | undefined;
  readonly peer: StreamPeer;
  readonly source: CallSource;
  readonly identity: unknown;
  /** When the call must have ended, on the server's clock; Infinity if there is no deadline. */
  readonly deadlineMs: number;
  readonly metadata: Metadata | undefined;
  readonly idempotencyKey: string | undefined;
  readonly attempt: number;
  readonly retriesLent: number;
  readonly criticality: 0 | 1 | 2;
  /** Valid, as W3C defines it; undefined if the caller sent none, or a malformed one. */
  readonly traceparent: string | undefined;
  /** Name of the protocol that it came by, as in {@link Wire.protocol}. Default: `pipit`. */
  readonly protocol?: string | undefined;
  /** As {@link Transport.wireName}. */
  readonly wireName?: string | undefined;
  /**
   * The one request message, encoded; empty for streams of requests, and after `decodeRequest`. The server may read or
   * decode it long after `onCall` has returned, so a request that is still a view of a borrowed chunk must be copied
   * then. A reader that keeps these bytes must copy them.
   */
  readonly requestBytes: Uint8Array;
  /**
   * Tells apart requests of `once` calls that use the same key: text that is equal for equal requests. By default
   * two requests are equal if their `requestBytes` or their decoded values are.
   */
  readonly requestDigest?: string | undefined;
  /** Whether the call has not ended. */
  readonly open: boolean;
  /**
   * Decodes the one request message. Can be called once, since it releases the bytes.
   *
   * @throws RpcError `invalid_argument` that says where in the message the problem is. Any other error is this side's fault, and the caller
   *   gets `internal`
   */
  decodeRequest(): unknown;
  /**
   * Encodes a reply, or the data of a declared error, and returns what the caller would decode. The server validates
   * that value before it sends the message. Default: a round trip through the native encoding.
   */
  roundTrip?(part: "response" | { readonly error: string }, message: unknown): unknown;
  /** Gets the later events of the call. Set it before `onCall` returns, if there can be any. */
  handler: IncomingHandler | undefined;
  /** Tells the caller of a stream that the handler starts. The caller may send its first item only then. */
  accept(): void;
  sendMetadata(metadata: Metadata): void;
  /** Whether there is room for another reply item. If not, `onWritable` follows. */
  readonly writable: boolean;
  /** Sends a reply item. @throws RpcError `internal` when it does not encode */
  send(item: unknown): void;
  /** Gives the caller credit for consumed request items. */
  release(bytes: number): void;
  /** Ends with the one reply. @throws RpcError `internal` when it does not encode; the call is still open */
  reply(message: unknown, trailers: Metadata | undefined, retriesReturned: number): void;
  /** Ends a stream of replies. */
  end(trailers: Metadata | undefined, retriesReturned: number): void;
  /** Ends with an error. @throws RpcError `internal` when the data of a declared one do not encode; the call is still open */
  fail(error: RpcError, trailers: Metadata | undefined, retriesReturned: number): void;
  /** Ends it before any interceptor, store or handler saw it, so that the client may send it elsewhere at no cost. */
  refuse(error: RpcError): void;
}
