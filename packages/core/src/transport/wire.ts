import type { ByteStream } from "./byte-stream.ts";
import type { RpcError } from "../errors/rpc-error.ts";
import type { CallAcceptor, ListenOptions } from "./server-transport.ts";

/** The server side of a protocol over byte streams. It lets a {@link Transport} share a port with other transports. */
export interface Wire {
  /** Name of the protocol, as registries know it: `pipit`, `grpc`, `thrift`. */
  readonly protocol: string;
  /**
   * The protocol's ALPN names. A TLS client that negotiates one of them gets this protocol, whatever it sends first.
   */
  readonly alpn?: readonly string[] | undefined;
  /** Whether this protocol, not the port's listener, answers HTTP probes and unrecognized clients. Default false. */
  readonly answersStrangers?: boolean | undefined;
  /**
   * How long a new connection may stay idle before its first byte, in milliseconds. For protocols whose clients connect
   * long before they call. Default: `limits.handshakeTimeoutMs`.
   */
  readonly silenceMs?: number | undefined;
  /** Sent to a peer that uses none of the port's protocols, so that it can report the mismatch. Default: nothing. */
  readonly greeting?: Uint8Array | undefined;
  /** Called before the port opens. Throws a descriptive error if the protocol cannot serve the server's services. */
  prepare?(acceptor: CallAcceptor): void;
  /** Whether a connection that begins with these bytes uses this protocol; undefined if more bytes are needed. */
  recognises(first: Uint8Array): boolean | undefined;
  /**
   * Returns one server protocol that serves this protocol and `others`, which have the same ALPN name, by routing each
   * request. If it returns undefined or is absent, such protocols cannot share a port.
   */
  join?(others: readonly Wire[]): Wire | undefined;
  /** Serves a connection. It must call `stream.start` before it returns, and `onGone` once the stream is closed. */
  serve(stream: ByteStream, options: ServeOptions): WireConnection;
}

/** Options of {@link Wire.serve}. */
export interface ServeOptions extends ListenOptions {
  /** The peer's identity, as returned by the server's `authenticate` hook. */
  readonly caller: unknown;
  /** Must be called when the connection's stream is closed and every call on it has ended. */
  onGone(): void;
  /** Whether the port still accepts connections, as it does for a moment after it has begun to drain. */
  readonly isListening?: (() => boolean) | undefined;
}

/** A connection that a {@link Wire} serves. */
export interface WireConnection {
  /**
   * Stops accepting calls, and closes when the running calls have ended.
   *
   * @param why absent at shutdown. Otherwise the port rejects a new connection, and does not drain it again. Its peer
   * is not authenticated, so refuse every call with this error, even one that a shutdown would still run
   */
  drain(why?: RpcError): void;
  /** Closes now: open calls fail with `unavailable` for their callers. */
  destroy(): void;
}
