import type { Code, Method, Peer, StreamPeer } from "@pipit/core";
import { type DiagnosticsChannel, diagnosticsChannel } from "@pipit/core/internal";

/** Published on `pipit:server:call:start` when a call arrived. */
export interface ServerCallStart {
  /** The same object at the start and the end of a call: a key for what you keep about it. */
  readonly call: object;
  readonly method: Method;
  readonly peer: Peer;
  readonly attempt: number;
}

/** Published on `pipit:server:call:end` when the handler of a call has ended. */
export interface ServerCallFinish extends ServerCallStart {
  /** Absent when it succeeded. */
  readonly code: Code | undefined;
  /** Time since the call arrived, its wait for a place included, in milliseconds. Absent if nothing had subscribed to this channel then. */
  readonly elapsedMs: number | undefined;
}

/** Published on `pipit:server:connection:refused` when `authenticate` refused a peer. Anybody who can connect can cause many of these. */
export interface ServerConnectionRefused {
  readonly peer: StreamPeer;
  /** What it threw or rejected with, or that it did not answer in time. */
  readonly error: unknown;
}

/** Calls as they arrive. Publish only when it has subscribers. */
export const callStart: DiagnosticsChannel = diagnosticsChannel("pipit:server:call:start");
/** Calls as their handlers end. Publish only when it has subscribers. */
export const callEnd: DiagnosticsChannel = diagnosticsChannel("pipit:server:call:end");
/** Peers that were refused. Publish only when it has subscribers. */
export const connectionRefused: DiagnosticsChannel = diagnosticsChannel("pipit:server:connection:refused");
