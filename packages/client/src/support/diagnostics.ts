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
  /** The same object in the start and end events of a call. Use it as a key for your own state. */
  readonly call: object;
  readonly method: Method;
  readonly target: string;
}

/** Published on `pipit:client:call:end`. */
export interface ClientCallFinish extends ClientCallStart {
  readonly record: CallRecord;
  /** Absent if the call succeeded. */
  readonly error: RpcError | undefined;
}

/** Connection events. Publish only if `hasSubscribers`. */
export const connectEvents: DiagnosticsChannel = diagnosticsChannel("pipit:client:connect");
/** Call start events. Publish only if `hasSubscribers`. */
export const callStart: DiagnosticsChannel = diagnosticsChannel("pipit:client:call:start");
/** Call end events. Publish only if `hasSubscribers`. */
export const callEnd: DiagnosticsChannel = diagnosticsChannel("pipit:client:call:end");
