import type { CallFailure, ClientConnection, OutgoingCall, OutgoingStream } from "@pipit/core";

/* The interface between calls and the two HTTP versions: an exchange is one POST request and its response. */

/**
 * How long after its deadline a one-way call keeps a socket or stream that no other call needs, in ms. A proxy may still
 * hold the request, or a third-party handler may still run, and both may give up if the client leaves. Node's `fetch`
 * waits as long.
 */
export const onewayGraceMs = 300_000;

/** The path and the headers that all requests of a method share. Connections cache their encoding by this object. */
export interface RequestTemplate {
  /** What follows the path of the target's URL. */
  readonly path: string;
  /** Alternating lower-case header names and values. */
  readonly fields: readonly string[];
}

/** Why an exchange ended without a complete response. */
export type ExchangeFailure = Omit<CallFailure, "retriesReturned">;

/** A request, and the receiver of its exchange's events. The last event is `onEnd` or `onError`. */
export interface ClientExchangeHandler {
  readonly template: RequestTemplate;
  /** Whether the response is a stream of messages. */
  readonly isStream?: boolean;
  /** Whether the call succeeds once it is sent, so that no caller is left to cancel its exchange. */
  readonly isOneway?: boolean;
  /** Whether the request has `Connection: close`, if it goes over HTTP/1.1. Default false. */
  readonly closesConnection?: boolean;
  /** The request's own headers. Called when they are sent, so that a timeout excludes the wait for a socket. */
  fields(): readonly string[];
  /** Milliseconds until the deadline; Infinity if there is none. */
  readonly leftMs: number;
  /** The whole request body. If undefined, write it after {@link onOpen}. */
  readonly body: Uint8Array | undefined;
  /** The headers are sent. Called only if there is no {@link body}. */
  onOpen(): void;
  /** Backpressure has ended, after {@link ClientExchange.writable} was false. */
  onWritable(): void;
  /** The whole request is written. */
  onSent(): void;
  onResponse(status: number, fields: readonly string[]): void;
  /** Receives a part of the response body, which is valid only during the call. */
  onData(bytes: Uint8Array, start: number, end: number): void;
  onEnd(): void;
  onError(failure: ExchangeFailure): void;
}

/** The handle on a request. Its methods do nothing once both the request and its response have ended. */
export interface ClientExchange {
  readonly writable: boolean;
  /** Sends a part of the request body. The caller must not modify it afterwards. */
  write(bytes: Uint8Array): void;
  end(): void;
  /** Applies or ends backpressure on the response. Bytes that are in flight still arrive. */
  setPaused(isPaused: boolean): void;
  /** Cancels the request, or its unsent rest if the response is complete. No event follows. */
  abort(): void;
}

/** An HTTP/2 connection, or a pool of HTTP/1.1 sockets to one server. */
export interface HttpClientConnection extends ClientConnection {
  /** The HEADERS and DATA frames received so far. Absent if responses do not share a socket. */
  readonly contentFrames?: number;
  /** Starts a request. No event is delivered before this returns. @throws RpcError if the headers cannot be sent */
  exchange(handler: ClientExchangeHandler): ClientExchange;
}

/** Starts a call in a protocol on top of HTTP. @throws as {@link ClientConnection.start} */
export type StartCall = (call: OutgoingCall) => OutgoingStream;
