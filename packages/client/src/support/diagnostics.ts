import type { CallRecord, Method, RpcError } from "@pipit/core";
import { type DiagnosticsChannel, diagnosticsChannel } from "@pipit/core/internal";

/** Event on the diagnostics channel `pipit:client:connect`: a connection became ready, failed or closed. */
export interface ConnectEvent {
  readonly address: string;
  readonly event: "ready" | "failed" | "closed";
  readonly error: RpcError | undefined;
}

/** Event on the diagnostics channel `pipit:client:call:start`: a client call has started. */
export interface ClientCallStart {
  /** An object that identifies the call: the same in its start and end events. Use it as a key for your own state. */
  readonly call: object;
  readonly method: Method;
  readonly target: string;
}

/** Event on the diagnostics channel `pipit:client:call:end`: a client call has ended. */
export interface ClientCallFinish extends ClientCallStart {
  readonly record: CallRecord;
  /** The error that the call failed with. Undefined if the call succeeded. */
  readonly error: RpcError | undefined;
}

/** The diagnostics channel for client connection events. Publish only if `hasSubscribers`. */
export const connectEvents: DiagnosticsChannel = /* @__PURE__ */ diagnosticsChannel("pipit:client:connect");
/** The diagnostics channel for the start of client calls. Publish only if `hasSubscribers`. */
export const callStart: DiagnosticsChannel = /* @__PURE__ */ diagnosticsChannel("pipit:client:call:start");
/** The diagnostics channel for the end of client calls. Publish only if `hasSubscribers`. */
export const callEnd: DiagnosticsChannel = /* @__PURE__ */ diagnosticsChannel("pipit:client:call:end");
