import { type Metadata, RpcError } from "@pipit/core";
import type { ResponseHeaders } from "../http2/headers.ts";
import { fieldOf } from "../rules/header-fields.ts";
import { fieldsToMetadata } from "../rules/metadata.ts";
import { codeOfHttpStatus } from "../rules/status.ts";

/** Content types with gRPC's framing. Dubbo's Triple specification adds a type for wrapped Java values. */
const framed = /^application\/(?:grpc|triple\+wrapper)(?:$|[+;])/i;

/**
 * The effect of response headers on a call: none, metadata for the caller, or an error because the response is not gRPC
 * or its metadata was truncated.
 */
export type HeadersEffect = "nothing" | Metadata | RpcError;

export function effectOf({ status, fields, isTruncated }: ResponseHeaders): HeadersEffect {
  // The status and metadata of a trailers-only response are read when the stream ends.
  if (fieldOf(fields, "grpc-status") !== undefined) return "nothing";
  const type = fieldOf(fields, "content-type");
  // Some minimal servers send no content-type.
  if (status !== 200 || (type !== undefined && !framed.test(type))) {
    const what = `HTTP status ${status}${type === undefined ? "" : `, ${type}`}`;
    return new RpcError(codeOfHttpStatus(status), `The response is not from a gRPC server: ${what}`);
  }
  if (isTruncated) return tooLong("headers");
  return fieldsToMetadata(fields) ?? "nothing";
}

/** The error for response metadata that exceeds the header list limit. */
export function tooLong(where: "headers" | "trailers"): RpcError {
  return new RpcError("resource_exhausted", `The response ${where} exceed the header list size limit`);
}
