import type { CallRecord, Method, RpcError } from "@pipit/core";
import { type DiagnosticsChannel, diagnosticsChannel } from "@pipit/core/internal";

/** Published on `pipit:client:connect`. */
export interface ConnectEvent {
  readonly address: string;
  readonly event: "ready" | "failed" | "closed";
  readonly error: RpcError | undefined;
}

/** Published on `pipit:client:call:start`. */
export interface ClientCallStart {
  /** The same object at the start and the end of a call: a key for what you keep about it. */
  readonly call: object;
  readonly method: Method;
  readonly target: string;
}

/** Published on `pipit:client:call:end`. */
export interface ClientCallFinish extends ClientCallStart {
  readonly record: CallRecord;
  /** Absent when it succeeded. */
  readonly error: RpcError | undefined;
}

/** Connections as they come and go. Publish only when it has subscribers. */
export const connectEvents: DiagnosticsChannel = diagnosticsChannel("pipit:client:connect");
/** Calls as they begin. Publish only when it has subscribers. */
export const callStart: DiagnosticsChannel = diagnosticsChannel("pipit:client:call:start");
/** Calls as they end. Publish only when it has subscribers. */
export const callEnd: DiagnosticsChannel = diagnosticsChannel("pipit:client:call:end");
