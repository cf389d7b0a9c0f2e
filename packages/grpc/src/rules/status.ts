import { type Code, codeFromNumber, codeToNumber } from "@pipit/core";
import { ErrorCode } from "../http2/frames.ts";
import { fieldOf } from "../http2/headers.ts";
import { decodeStatusText, encodeStatusText } from "./status-text.ts";
import { fromBase64, toBase64 } from "./metadata.ts";

/** How a call ended, as `grpc-status` and its companions say it. */
export interface GrpcStatus {
  /** Undefined for OK. */
  readonly code: Code | undefined;
  readonly message: string;
  /** An encoded `google.rpc.Status`. */
  readonly details: Uint8Array | undefined;
}

/** Peers built on gRPC's C core take header lists of up to 8 KiB. This leaves room for names, metadata and the rest. */
const mostTextBytes = 2048;
const mostDetailsBytes = 3000;

/** The status among the fields of trailers, or of a response without a body; undefined if it is not there. */
export function readStatus(fields: readonly string[]): GrpcStatus | undefined {
  const number = fieldOf(fields, "grpc-status");
  if (number === undefined) return undefined;
  const details = fieldOf(fields, "grpc-status-details-bin");
  return {
    code: number === "0" ? undefined : codeFromNumber(Number(number)),
    message: decodeStatusText(fieldOf(fields, "grpc-message") ?? ""),
    details: details === undefined ? undefined : fromBase64(details),
  };
}

/** The fields for a failed call. A long message is cut, and details that are too long are left out, so that all peers take them. */
export function statusToFields(code: Code, message: string, details: Uint8Array | undefined): string[] {
  const fields = ["grpc-status", String(codeToNumber(code))];
  if (message !== "") fields.push("grpc-message", encodeStatusText(cut(message)));
  if (details !== undefined && details.length <= mostDetailsBytes) {
    fields.push("grpc-status-details-bin", toBase64(details));
  }
  return fields;
}

/** Cuts text so that even its encoded form is short enough, between two characters. */
function cut(text: string): string {
  let end = Math.min(text.length, mostTextBytes);
  while (encodeStatusText(text.slice(0, end)).length > mostTextBytes) end = Math.floor(end * 0.8);
  if (end === text.length) return text;
  const isInsidePair = /[\ud800-\udbff]$/.test(text.slice(0, end));
  return `${text.slice(0, isInsidePair ? end - 1 : end)}…`;
}

/** The code for a response without `grpc-status`, which no gRPC server has sent: a proxy, or a server of something else. */
export function codeOfHttpStatus(status: number): Code {
  return httpCodes[status] ?? "unknown";
}

const httpCodes: Readonly<Record<number, Code>> = {
  400: "internal",
  401: "unauthenticated",
  403: "permission_denied",
  404: "unimplemented",
  429: "unavailable",
  431: "internal",
  502: "unavailable",
  503: "unavailable",
  504: "unavailable",
};

/** The code for a stream that the peer has reset. */
export function codeOfReset(errorCode: number): Code {
  switch (errorCode) {
    case ErrorCode.refusedStream:
      return "unavailable";
    case ErrorCode.cancel:
      return "cancelled";
    case ErrorCode.enhanceYourCalm:
      return "resource_exhausted";
    case ErrorCode.inadequateSecurity:
      return "permission_denied";
    default:
      return "internal";
  }
}
