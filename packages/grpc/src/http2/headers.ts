import type { HeaderFields } from "./hpack-decoder.ts";

/** Fields that HTTP/2 forbids, since they are about one connection of HTTP/1.1 (RFC 9113, section 8.2.2). */
const connectionFields = new Set(["connection", "proxy-connection", "keep-alive", "transfer-encoding", "upgrade"]);

const fieldName = /^[!#$%&'*+.^_`|~0-9a-z-]+$/;
const badValue = /[\0\r\n]/;

/*
 * What header blocks say, checked against the rules for pseudo-fields and names (RFC 9113, section 8). Equal blocks give the same object, so
 * change nothing in it but `note`: a place for the owner's own findings, which it then has to find out only once.
 */

/** What a header block says. */
class BlockContent {
  /** Those that are no pseudo-fields. */
  fields: HeaderFields = [];
  /** Why the block is malformed; undefined if it is not. */
  problem: string | undefined = undefined;
  /** Whether fields were dropped, since there were too many. */
  readonly isCut: boolean;
  note: unknown = undefined;

  constructor(isCut: boolean) {
    this.isCut = isCut;
  }
}

/** The head of a request. */
export class RequestHead extends BlockContent {
  method = "";
  path = "";
  scheme = "";
  authority = "";
  /** The value of `content-length`; -1 if there is none. */
  contentLength = -1;
}

/** The head of a response. */
export class ResponseHead extends BlockContent {
  /** 0 for a block that is trailers. */
  status = 0;
}

/** Fields after a body. */
export class Trailers extends BlockContent {}

/** Reads a block, and returns its pseudo-fields. */
function readBlock(block: BlockContent, fields: HeaderFields, known: ReadonlySet<string>): ReadonlyMap<string, string> {
  const pseudo = new Map<string, string>();
  block.problem = readFields(fields, pseudo) ?? unknownPseudo(pseudo, known);
  block.fields = fields.slice(pseudo.size * 2);
  return pseudo;
}

export function readRequestHead(fields: HeaderFields, isCut: boolean): RequestHead {
  const head = new RequestHead(isCut);
  const pseudo = readBlock(head, fields, requestPseudo);
  const { ":method": method, ":path": path, ":scheme": scheme, ":authority": authority } = Object.fromEntries(pseudo);
  head.method = method ?? "";
  head.path = path ?? "";
  head.scheme = scheme ?? "";
  head.authority = authority ?? fieldOf(head.fields, "host") ?? "";
  const isConnect = method === "CONNECT";
  if (!method || (!isConnect && (!path || !scheme))) head.problem ??= "Request without :method, :path or :scheme";
  head.problem ??= readLength(head);
  return head;
}

export function readResponseHead(fields: HeaderFields, isCut: boolean): ResponseHead {
  const head = new ResponseHead(isCut);
  const status = readBlock(head, fields, responsePseudo).get(":status");
  if (status === undefined) return head;
  if (/^[1-9]\d\d$/.test(status)) head.status = Number(status);
  else head.problem ??= `Response with status "${status}"`;
  return head;
}

export function readTrailers(fields: HeaderFields, isCut: boolean): Trailers {
  const trailers = new Trailers(isCut);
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

/** The first value of a field. */
export function fieldOf(fields: HeaderFields, name: string): string | undefined {
  for (let i = 0; i < fields.length; i += 2) if (fields[i] === name) return fields[i + 1];
  return undefined;
}

const requestPseudo = new Set([":method", ":path", ":scheme", ":authority"]);
const responsePseudo = new Set([":status"]);
const noPseudo = new Set<string>();

/** Tells fields with a colon, which must come first and once, from the others. Returns what is wrong. */
function readFields(fields: HeaderFields, pseudo: Map<string, string>): string | undefined {
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i] as string;
    const value = fields[i + 1] as string;
    if (badValue.test(value)) return `Field ${name} with a line break or null`;
    if (name.startsWith(":")) {
      if (i > pseudo.size * 2 || pseudo.has(name)) return `Field ${name} twice or too late`;
      pseudo.set(name, value);
      continue;
    }
    if (!fieldName.test(name)) return "Field name with characters that are not allowed";
    if (connectionFields.has(name) || (name === "te" && value !== "trailers")) return `Field ${name}: ${value}`;
  }
  return undefined;
}

function unknownPseudo(pseudo: Map<string, string>, known: ReadonlySet<string>): string | undefined {
  for (const name of pseudo.keys()) if (!known.has(name)) return `Field ${name}, which does not belong here`;
  return undefined;
}

function readLength(head: RequestHead): string | undefined {
  const text = fieldOf(head.fields, "content-length");
  if (text === undefined) return undefined;
  if (!/^\d{1,15}$/.test(text)) return `Content-length of "${text}"`;
  head.contentLength = Number(text);
  return undefined;
}
