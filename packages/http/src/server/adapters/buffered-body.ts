import type { IncomingMessage } from "node:http";
import type * as Stream from "node:stream";
import { loadBuiltin } from "@pipit/core/internal";
import type { RequestHead } from "../exchange/exchange.ts";

/** A buffered body is replayed in chunks of this size, so that flow control applies as to a socket. */
const chunkBytes = 64 * 1024;

/** Whether the application has consumed the request's body, or a part of it. */
export function wasRead(request: Stream.Readable): boolean {
  return request.readableDidRead || request.readableEnded;
}

/**
 * The bytes of a body that the platform has read already: `rawBody` in Cloud Functions, Firebase and NestJS, or `body`
 * after `express.raw()`. Undefined if the body is unread, or was kept only in parsed form.
 */
export function bufferedBodyOf(request: IncomingMessage): Uint8Array | undefined {
  if (!wasRead(request)) return undefined;
  const { rawBody, body } = request as { readonly rawBody?: unknown; readonly body?: unknown };
  return [rawBody, body].find((one) => one instanceof Uint8Array);
}

/** Corrects the headers that describe a buffered body. Express's parsers decompress it, but leave the headers. */
export function withBodyHeaders(head: RequestHead, { headers }: IncomingMessage, body: Uint8Array): RequestHead {
  // No JSON or Protobuf message starts with gzip's magic number (RFC 1952, section 2.3.1). Deflate has none.
  const isGzip = headers["content-encoding"]?.toLowerCase() === "gzip";
  const isAsSent = isGzip ? body[0] === 0x1f && body[1] === 0x8b : Number(headers["content-length"]) === body.length;
  const isKept = (name: string | undefined): boolean =>
    name !== "content-length" && (isAsSent || name !== "content-encoding");
  const fields = head.fields.filter((_, i) => isKept(head.fields[i - (i % 2)]));
  return { ...head, fields: [...fields, "content-length", String(body.length)] };
}

/** Replays a buffered body as a stream. */
export function toReadable(body: Uint8Array): Stream.Readable {
  const { Readable } = loadBuiltin("node:stream") as typeof Stream;
  const length = Math.ceil(body.length / chunkBytes);
  return Readable.from(Array.from({ length }, (_, i) => body.subarray(i * chunkBytes, (i + 1) * chunkBytes)));
}
