import { type Metadata, RpcError } from "@pipit/core";
import { fieldOf, type ResponseHead } from "../http2/headers.ts";
import { fieldsToMetadata } from "../rules/metadata.ts";
import { codeOfHttpStatus } from "../rules/status.ts";

/** Dubbo's specification has a name of its own for messages with Java's values. They are framed as gRPC's. */
const framed = /^application\/(?:grpc|triple\+wrapper)(?:$|[+;])/i;

/**
 * What the head of a response means for its call: nothing, metadata for the caller, or the end: its body would not be gRPC's, or part of the
 * metadata is missing.
 */
export type HeadMeaning = "nothing" | Metadata | RpcError;

export function meaningOf({ status, fields, isCut }: ResponseHead): HeadMeaning {
  // A response without a body has status and metadata in its head, which are read when it ends.
  if (fieldOf(fields, "grpc-status") !== undefined) return "nothing";
  const type = fieldOf(fields, "content-type");
  // Some simple servers say no type.
  if (status !== 200 || (type !== undefined && !framed.test(type))) {
    const what = `HTTP status ${status}${type === undefined ? "" : `, ${type}`}`;
    return new RpcError(codeOfHttpStatus(status), `The answer is not from a gRPC server: ${what}`);
  }
  if (isCut) return tooLong("head");
  return fieldsToMetadata(fields) ?? "nothing";
}

/** The metadata of a response are longer than we accept. */
export function tooLong(where: "head" | "trailers"): RpcError {
  return new RpcError("resource_exhausted", `The metadata in the ${where} of the response are too long`);
}
