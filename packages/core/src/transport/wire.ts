import type { ByteStream } from "./byte-stream.ts";
import type { RpcError } from "../errors/rpc-error.ts";
import type { CallAcceptor, ListenOptions } from "./transport.ts";

/** The server's end of a wire protocol over byte streams. With it, a {@link Transport} can share a port with others. */
export interface Wire {
  /** Name of the protocol, as registries know it: `pipit`, `grpc`, `thrift`. */
  readonly protocol: string;
  /** Names of the protocol in TLS (ALPN). A client that asks for one of them gets this wire, whatever it sends first. */
  readonly alpn?: readonly string[] | undefined;
  /** Whether it answers peers that speak something else, and health probes over HTTP, by itself. Default: the port does that. */
  readonly answersStrangers?: boolean | undefined;
  /**
   * How long a client may say nothing after it has connected, in milliseconds, for protocols whose clients connect long before they call. Default:
   * `limits.handshakeTimeoutMs`.
   */
  readonly silenceMs?: number | undefined;
  /** Sent to peers that speak none of the port's protocols, so that they can say what it speaks. Default: the port closes without a word. */
  readonly greeting?: Uint8Array | undefined;
  /** Called before the port opens. Throws if the protocol cannot serve what the server has, with an error that says why. */
  prepare?(acceptor: CallAcceptor): void;
  /** Whether a connection that begins with these bytes speaks this protocol; undefined if it takes more of them to tell. */
  recognises(first: Uint8Array): boolean | undefined;
  /**
   * A wire that serves these protocols and its own on the same connections; undefined if it cannot. It is asked when they have the same name in TLS, since
   * only their requests tell them apart then. Default: they cannot share a port.
   */
  join?(others: readonly Wire[]): Wire | undefined;
  /** Serves a connection. It must call `stream.start` before it returns, and `onGone` once the stream is closed. */
  serve(stream: ByteStream, options: ServeOptions): WireConnection;
}

/** Options of {@link Wire.serve}. */
export interface ServeOptions extends ListenOptions {
  /** What `authenticate` returned for the peer. */
  readonly caller: unknown;
  /** The stream is closed, and every call on it has ended. */
  onGone(): void;
}

/** A connection that a {@link Wire} serves. */
export interface WireConnection {
  /**
   * Takes no more calls, and closes when the running ones have ended.
   *
   * @param why the error of calls that come later. Default: the server is shutting down
   */
  drain(why?: RpcError): void;
  /** Closes now: open calls fail with `unavailable` for their callers. */
  destroy(): void;
}
