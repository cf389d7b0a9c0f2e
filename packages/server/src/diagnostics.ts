import type { Code, Method, Peer, StreamPeer } from "@pipit/core";
import { type DiagnosticsChannel, diagnosticsChannel } from "@pipit/core/internal";

/** Published on `pipit:server:call:start` when a call arrived. */
export interface ServerCallStart {
  /** The same object in the start and end events of a call. Use it as a key for your own state. */
  readonly call: object;
  readonly method: Method;
  readonly peer: Peer;
  readonly attempt: number;
}

/** Published on `pipit:server:call:end` when the handler of a call has ended. */
export interface ServerCallFinish extends ServerCallStart {
  /** The status code; absent if the call succeeded. */
  readonly code: Code | undefined;
  /** Milliseconds since the call arrived, including queue time. Absent if the channel had no subscriber at arrival. */
  readonly elapsedMs: number | undefined;
}

/**
 * Published on `pipit:server:connection:refused` when `authenticate` rejects a peer. Untrusted clients can flood it.
 */
export interface ServerConnectionRefused {
  readonly peer: StreamPeer;
  /** The error of `authenticate`, or a timeout error. */
  readonly error: unknown;
}

/** The diagnostics channel for the start of server calls. Publish only if `hasSubscribers`. */
export const callStart: DiagnosticsChannel = diagnosticsChannel("pipit:server:call:start");
/** The diagnostics channel for the end of server calls. Publish only if `hasSubscribers`. */
export const callEnd: DiagnosticsChannel = diagnosticsChannel("pipit:server:call:end");
/** The diagnostics channel for connections that `authenticate` rejected. Publish only if `hasSubscribers`. */
export const connectionRefused: DiagnosticsChannel = diagnosticsChannel("pipit:server:connection:refused");
