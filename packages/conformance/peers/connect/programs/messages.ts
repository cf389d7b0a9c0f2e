// The fields of the suite's messages that the programs use. The codecs are generated when the test runs.
import type { Code } from "pipit";

export interface Any {
  readonly typeUrl: string;
  readonly value: Uint8Array;
}

export interface Header {
  readonly name: string;
  readonly value: readonly string[];
}

/** The suite spells `cancelled` differently. */
export type SuiteCode = Exclude<Code, "cancelled"> | "canceled";

export interface SuiteError {
  readonly code: SuiteCode;
  readonly message?: string | undefined;
  readonly details: readonly Any[];
}

export interface RequestInfo {
  readonly requestHeaders: readonly Header[];
  readonly requests: readonly Any[];
  readonly timeoutMs?: number;
}

export interface Payload {
  readonly data: Uint8Array;
  readonly requestInfo?: RequestInfo;
}

export interface Response {
  readonly payload?: Payload;
}

export interface ResponseDefinition {
  readonly responseHeaders: readonly Header[];
  readonly responseTrailers: readonly Header[];
  readonly responseDelayMs: number;
  /** For calls with one response. */
  readonly response?: { type: "responseData"; value: Uint8Array } | { type: "error"; value: SuiteError };
  /** For response streams, as is `error`. */
  readonly responseData?: readonly Uint8Array[];
  readonly error?: SuiteError;
}

export interface Request {
  readonly responseDefinition?: ResponseDefinition;
  readonly fullDuplex?: boolean;
}

interface Credentials {
  readonly cert: Uint8Array;
  readonly key: Uint8Array;
}

/** How the runner wants the server to listen. */
export interface ServerCompatRequest {
  readonly protocol: string;
  readonly httpVersion: string;
  readonly useTls: boolean;
  readonly serverCreds?: Credentials;
  readonly clientTlsCert: Uint8Array;
  readonly messageReceiveLimit: number;
}

/** A call that the runner wants the client to make. */
export interface ClientCompatRequest {
  readonly testName: string;
  readonly protocol: string;
  readonly httpVersion: string;
  readonly codec: string;
  readonly compression: string;
  readonly host: string;
  readonly port: number;
  readonly serverTlsCert: Uint8Array;
  readonly clientTlsCreds?: Credentials;
  readonly messageReceiveLimit: number;
  readonly method: string;
  readonly streamType: string;
  readonly requestHeaders: readonly Header[];
  readonly requestMessages: readonly Any[];
  readonly timeoutMs?: number;
  readonly requestDelayMs: number;
  readonly cancel?: {
    readonly cancelTiming?:
      | { readonly type: "beforeCloseSend" }
      | { readonly type: "afterCloseSendMs" | "afterNumResponses"; readonly value: number };
  };
}
