import { type ErrorDetail, issuesOf, type RpcError } from "@pipit/core";
import { parseProto } from "@pipit/protobuf";
import { jsonTranscoder } from "@pipit/protobuf/internal";
import { toJson } from "../messages/json-values.ts";

/** Describes each detail of an error as a line of JSON. Leaves out validation issues that its message already lists. */
export function describeDetails(error: RpcError): string[] {
  const issues = issuesOf(error);
  const isListed =
    issues.length > 0 &&
    issues.every(({ path, message }) => [...path, message].every((part) => error.message.includes(String(part))));
  const proto = parseProto('syntax = "proto3"; import "google/rpc/error_details.proto";');
  const details = error.details ?? [];
  return details
    .filter(({ typeUrl }) => !(isListed && typeUrl.endsWith("/google.rpc.BadRequest")))
    .map((detail) => describeDetail(detail, proto));
}

/** A standard detail of `google.rpc` as ProtoJSON. Any other, or a malformed one, has its bytes as base64. */
function describeDetail({ typeUrl, value }: ErrorDetail, proto: ReturnType<typeof parseProto>): string {
  const type = proto.types.get(typeUrl.slice(typeUrl.lastIndexOf("/") + 1));
  if (type?.kind !== "message") return toJson({ "@type": typeUrl, value });
  try {
    const fields = JSON.parse(jsonTranscoder(type, [proto]).toJson(value)) as object;
    return toJson({ "@type": typeUrl, ...fields });
  } catch {
    return toJson({ "@type": typeUrl, value });
  }
}
