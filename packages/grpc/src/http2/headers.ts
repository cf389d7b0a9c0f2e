import { fieldOf } from "../rules/header-fields.ts";
import type { HeaderFields } from "./hpack-decoder.ts";

/** Connection-specific header fields, which HTTP/2 forbids (RFC 9113, section 8.2.2). */
const connectionFields = new Set(["connection", "proxy-connection", "keep-alive", "transfer-encoding", "upgrade"]);

const fieldName = /^[!#$%&'*+.^_`|~0-9a-z-]+$/;
const badValue = /[\0\r\n]/;

/*
 * Decoded header blocks, validated against the rules for pseudo-headers and names (RFC 9113, section 8). Identical
 * blocks share one object, so only `note` may be changed: it caches the result of the owner's own parsing.
 */

/** A decoded and validated header block. */
class BlockContent {
  /** The header fields other than pseudo-headers. */
  fields: HeaderFields = [];
  /** Why the header block is malformed, as an error message; undefined if it is valid. */
  problem: string | undefined = undefined;
  /** Whether fields were dropped because the header list exceeds its size limit. */
  readonly isTruncated: boolean;
  note: unknown = undefined;

  constructor(isTruncated: boolean) {
    this.isTruncated = isTruncated;
  }
}

/** The headers of a request. */
export class RequestHeaders extends BlockContent {
  method = "";
  path = "";
  scheme = "";
  authority = "";
  /** The value of `content-length`; -1 if absent. */
  contentLength = -1;
}

/** The headers of a response. */
export class ResponseHeaders extends BlockContent {
  /** The HTTP status; 0 if `:status` is absent. */
  status = 0;
}

/** The header fields that follow a body. */
export class Trailers extends BlockContent {}

/** Validates decoded headers, stores the regular fields and any error in `block`, and returns the pseudo-headers. */
function readBlock(block: BlockContent, fields: HeaderFields, known: ReadonlySet<string>): ReadonlyMap<string, string> {
  const pseudo = new Map<string, string>();
  block.problem = readFields(fields, pseudo) ?? unknownPseudo(pseudo, known);
  block.fields = fields.slice(pseudo.size * 2);
  return pseudo;
}

export function readRequestHeaders(fields: HeaderFields, isTruncated: boolean): RequestHeaders {
  const headers = new RequestHeaders(isTruncated);
  const pseudo = readBlock(headers, fields, requestPseudo);
  const { ":method": method, ":path": path, ":scheme": scheme, ":authority": authority } = Object.fromEntries(pseudo);
  headers.method = method ?? "";
  headers.path = path ?? "";
  headers.scheme = scheme ?? "";
  headers.authority = authority ?? fieldOf(headers.fields, "host") ?? "";
  const isConnect = method === "CONNECT";
  if (!method || (!isConnect && (!path || !scheme))) headers.problem ??= "Request without :method, :path or :scheme";
  headers.problem ??= readLength(headers);
  return headers;
}

export function readResponseHeaders(fields: HeaderFields, isTruncated: boolean): ResponseHeaders {
  const headers = new ResponseHeaders(isTruncated);
  const status = readBlock(headers, fields, responsePseudo).get(":status");
  if (status === undefined) return headers;
  if (/^[1-9]\d\d$/.test(status)) headers.status = Number(status);
  else headers.problem ??= `Invalid :status "${status}"`;
  return headers;
}

export function readTrailers(fields: HeaderFields, isTruncated: boolean): Trailers {
  const trailers = new Trailers(isTruncated);
  readBlock(trailers, fields, noPseudo);
  return trailers;
}

/**
 * Whether a Pipit peer receives this field value unchanged. HPACK would keep only the low byte of characters beyond
 * U+00FF. RFC 9110 also forbids control characters and spaces at the ends, but released programs send them.
 */
export function isFieldValue(text: string): boolean {
  return !/[\0\r\n\u0100-\uffff]/.test(text);
}

const requestPseudo = new Set([":method", ":path", ":scheme", ":authority"]);
const responsePseudo = new Set([":status"]);
const noPseudo = new Set<string>();

/** Validates HTTP/2 header fields and copies pseudo-headers to `pseudo`. Returns an error message if any is invalid. */
function readFields(fields: HeaderFields, pseudo: Map<string, string>): string | undefined {
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i] as string;
    const value = fields[i + 1] as string;
    if (badValue.test(value)) return `Header ${name} contains CR, LF or NUL`;
    if (name.startsWith(":")) {
      if (i > pseudo.size * 2 || pseudo.has(name)) return `Pseudo-header ${name} is repeated or out of order`;
      pseudo.set(name, value);
      continue;
    }
    if (!fieldName.test(name)) return "Header name contains invalid characters";
    if (connectionFields.has(name) || (name === "te" && value !== "trailers"))
      return `Forbidden header ${name}: ${value}`;
  }
  return undefined;
}

function unknownPseudo(pseudo: Map<string, string>, known: ReadonlySet<string>): string | undefined {
  for (const name of pseudo.keys()) if (!known.has(name)) return `Unexpected pseudo-header ${name}`;
  return undefined;
}

function readLength(headers: RequestHeaders): string | undefined {
  const text = fieldOf(headers.fields, "content-length");
  if (text === undefined) return undefined;
  if (!/^\d{1,15}$/.test(text)) return `Invalid content-length "${text}"`;
  headers.contentLength = Number(text);
  return undefined;
}
