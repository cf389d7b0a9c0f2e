// The layout of datagrams, as specified in `docs/spec/udp-datagrams.md`. Numbers are little-endian.
import { CodecError, type Reader, Writer } from "@pipit/codec";
import {
  type MessageFormat,
  receiveLimitName,
  receiveLimitOf,
  sendLimitOf,
  tooLongToSend,
} from "@pipit/connection/internal";
import { type Code, RpcError, type SessionLimits } from "@pipit/core";

/** The first byte of a datagram. */
export const Magic = { keyMismatch: 0xb0, plain: 0xb1, encrypted: 0xb2 } as const;

/** Datagram types. Clients send the first four. */
export const Type = {
  request: 1,
  oneway: 2,
  cancel: 3,
  close: 4,
  reply: 5,
  error: 6,
  refused: 7,
  draining: 8,
  running: 9,
  challenge: 10,
} as const;

/** Positions of the header's fields, and of the fixed fields that follow it in a request or a challenge. */
export const At = {
  session: 1,
  type: 9,
  slot: 10,
  sequence: 12,
  token: 18,
  body: 26,
  sentAt: 26,
  timeout: 32,
  fingerprint: 36,
  names: 44,
  rejectedToken: 26,
  memory: 34,
  challengeEnd: 38,
} as const;

/** The most slots, and so open calls, that a session can have. */
export const maxSlots = 1024;
/** The token of a client that has none. */
export const noToken = 0n;
/** Infinity, in a 32-bit field of milliseconds. */
const unlimitedMs = 0xffff_ffff;

/** The fields at the start of every datagram. */
export interface Header {
  /** The random id of a client connection. */
  readonly session: bigint;
  readonly type: number;
  readonly slot: number;
  readonly sequence: number;
  /** A random number from the server, by which a client proves its address and that its datagram is recent. */
  readonly token: bigint;
}

/** The buffer that datagrams are written in. Undefined while in use, since a getter of a message may start a call. */
let scratch: Writer | undefined;

/** Returns a writer at the body of a new datagram, with room for the fixed fields of any type. */
export function beginDatagram(): Writer {
  const writer = scratch ?? new Writer(2048);
  scratch = undefined;
  writer.pos = At.body;
  return writer;
}

/** Adds the header, and returns the datagram. It is a view of Node's buffer pool, so copy it to keep it for long. */
export function finishDatagram(writer: Writer, type: number, header: Omit<Header, "type">): Uint8Array {
  const { bytes, view, pos } = writer;
  view.setUint8(0, Magic.plain);
  view.setBigUint64(At.session, header.session, true);
  view.setUint8(At.type, type);
  view.setUint16(At.slot, header.slot, true);
  setUint48(view, At.sequence, header.sequence);
  view.setBigUint64(At.token, header.token, true);
  const datagram = Buffer.allocUnsafe(pos);
  // For a few bytes, a loop is faster than creating a view.
  if (pos > 256) datagram.set(bytes.subarray(0, pos));
  else for (let i = 0; i < pos; i++) datagram[i] = bytes[i] as number;
  scratch = writer;
  return datagram;
}

/**
 * Appends a request or reply.
 *
 * @throws RpcError with `code` if it cannot be encoded, or `resource_exhausted` above the send limit
 */
export function writeMessage(
  writer: Writer,
  format: Pick<MessageFormat, "encodeTo">,
  message: unknown,
  code: Code,
  limits: SessionLimits,
): void {
  const start = writer.pos;
  try {
    format.encodeTo(writer, message);
  } catch (error) {
    throw error instanceof CodecError ? new RpcError(code, error.message, { cause: error, handled: "no" }) : error;
  }
  const maxBytes = sendLimitOf(limits);
  if (writer.pos - start > maxBytes) throw tooLongToSend(writer.pos - start, maxBytes);
}

/** Sets `reader` to the body of a datagram, and returns its header. Undefined if the bytes are not a datagram. */
export function readHeader(reader: Reader, bytes: Uint8Array): Header | undefined {
  if (bytes.length < At.body || bytes[0] !== Magic.plain) return undefined;
  reader.reset(bytes, At.body);
  const { view } = reader;
  return {
    session: view.getBigUint64(At.session, true),
    type: view.getUint8(At.type),
    slot: view.getUint16(At.slot, true),
    sequence: getUint48(view, At.sequence),
    token: view.getBigUint64(At.token, true),
  };
}

export function setUint48(view: DataView, at: number, value: number): void {
  view.setUint32(at, value >>> 0, true);
  view.setUint16(at + 4, value / 2 ** 32, true);
}

export function getUint48(view: DataView, at: number): number {
  return view.getUint32(at, true) + view.getUint16(at + 4, true) * 2 ** 32;
}

/** Writes whole milliseconds. 49 days or more count as Infinity. */
export function setDuration(view: DataView, at: number, ms: number): void {
  view.setUint32(at, Math.max(0, Math.min(ms, unlimitedMs)), true);
}

export function getDuration(view: DataView, at: number): number {
  const ms = view.getUint32(at, true);
  return ms === unlimitedMs ? Infinity : ms;
}

/** Reads the first eight bytes as a session id or token. */
export function idOf(bytes: Uint8Array): bigint {
  return new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(0, true);
}

/** @throws RpcError `resource_exhausted` if a request or reply does not fit in a datagram */
export function assertFits(what: string, size: number, maxBytes: number): void {
  if (size <= maxBytes) return;
  const text = `${what} needs a datagram of ${size} bytes, and the limit is ${maxBytes} (maxDatagramBytes)`;
  throw new RpcError("resource_exhausted", `${text}; use TCP for larger messages`, {
    handled: "no",
    raisedBy: "size limit",
  });
}

/** @throws RpcError `resource_exhausted` if a received request or reply exceeds the limit */
export function assertReceivable(what: string, size: number, limits: SessionLimits): void {
  const maxBytes = receiveLimitOf(limits);
  if (size <= maxBytes) return;
  const text = `${what} of ${size} bytes exceeds the limit of ${maxBytes} (${receiveLimitName})`;
  throw new RpcError("resource_exhausted", text, { raisedBy: "size limit" });
}
