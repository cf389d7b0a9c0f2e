import { type CallHeaders, fieldOf } from "@pipit/connection/internal";
import { CallFields, isCopiedRequest } from "../calls/call-fields.ts";
import type { FoundMethod } from "../formats/formats.ts";
import type { RequestHeaders } from "../http2/headers.ts";
import { acceptsGzip } from "../rules/compression.ts";

/**
 * The method and call options parsed from a request's headers. Cached for identical header blocks.
 *
 * This must not be an object literal. After one burst of waiting calls, V8 may allocate all further objects of a
 * literal in the old generation (pretenuring), where each would keep its call's headers alive until a full collection.
 */
export class Route {
  readonly found: FoundMethod;
  /** The call's timeout in milliseconds; Infinity if there is none. */
  readonly timeoutMs: number;
  readonly encoding: string | undefined;
  readonly headers: RequestHeaders;
  readonly fields: CallHeaders;
  /** Whether the client is a Pipit client. */
  readonly isPipitClient: boolean;
  /** Whether replies are compressed: the method has `compress`, and the client accepts gzip. */
  readonly compresses: boolean;

  constructor(headers: RequestHeaders, found: FoundMethod, timeoutMs: number, isPipitClient: boolean) {
    const { fields } = headers;
    const callFields = new CallFields(fields, headers.isPrevalidated);
    if (isCopiedRequest(headers)) callFields.dropCopied();
    if (found.tagField !== undefined) callFields.tag = fieldOf(fields, found.tagField) ?? callFields.tag;
    this.found = found;
    this.timeoutMs = timeoutMs;
    this.encoding = fieldOf(fields, "grpc-encoding");
    this.headers = headers;
    this.fields = callFields;
    this.isPipitClient = isPipitClient;
    this.compresses = found.method.compress && acceptsGzip(fields);
  }
}
