import type { Metadata } from "@pipit/core";
import { noFields, responseFields } from "@pipit/grpc/internal";
import { isProtocolHeader } from "../../rules/headers.ts";

/** The response headers for reply metadata. @throws RpcError if HTTP cannot carry it */
export function headerFields(metadata: Metadata): readonly string[] {
  return withoutProtocolHeaders(responseFields(metadata, "HTTP"));
}

/** Removes Connect's headers, and `dubbo.tag`, which would choose a routing tag if a handler forwarded its metadata. */
export function withoutProtocolHeaders(fields: readonly string[]): readonly string[] {
  return fields.length === 0 ? noFields : fields.filter((_, i) => isMetadata(fields[i - (i % 2)] as string));
}

function isMetadata(name: string): boolean {
  return !isProtocolHeader(name) && name !== "dubbo.tag";
}
