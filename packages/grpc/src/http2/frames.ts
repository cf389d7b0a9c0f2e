import type { Writer } from "@pipit/codec";

/*
 * HTTP/2 frames (RFC 9113, section 4.1): u24 length, u8 type, u8 flags, u32 stream id, all big-endian, then the
 * payload.
 */

/** Size of the frame header, which the length field excludes. */
export const frameHeaderBytes = 9;

/** The client connection preface (RFC 9113, section 3.4). */
export const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/** Whether the first bytes of a connection are the HTTP/2 preface; undefined if more bytes are needed. */
export function beginsAsHttp2(bytes: Uint8Array): boolean | undefined {
  const length = Math.min(bytes.length, preface.length);
  for (let index = 0; index < length; index++) if (bytes[index] !== preface.charCodeAt(index)) return false;
  return length < preface.length ? undefined : true;
}

export const FrameType = {
  data: 0,
  headers: 1,
  priority: 2,
  rstStream: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

export const Flag = {
  endStream: 0x01,
  /** The ACK flag, which marks a SETTINGS or PING frame as an acknowledgement. */
  ack: 0x01,
  endHeaders: 0x04,
  padded: 0x08,
  /** The HEADERS payload begins with priority fields, which are ignored. */
  priority: 0x20,
} as const;

/** Error codes of RST_STREAM and GOAWAY (RFC 9113, section 7). */
export const ErrorCode = {
  noError: 0,
  protocolError: 1,
  internalError: 2,
  flowControlError: 3,
  settingsTimeout: 4,
  streamClosed: 5,
  frameSizeError: 6,
  refusedStream: 7,
  cancel: 8,
  compressionError: 9,
  connectError: 10,
  enhanceYourCalm: 11,
  inadequateSecurity: 12,
  http11Required: 13,
} as const;

/** The RFC's name of an error code, such as `ENHANCE_YOUR_CALM` for 11. */
export function nameOfError(code: number): string {
  const [name] = Object.entries(ErrorCode).find(([, known]) => known === code) ?? [];
  return name?.replaceAll(/[A-Z]/g, "_$&").toUpperCase() ?? `error ${code}`;
}

/** The largest stream id, and the largest flow-control window. */
export const max31: number = 0x7fffffff;

/** Initial flow-control window of each connection and stream. */
export const defaultWindowBytes = 65_535;

/** Initial value of SETTINGS_MAX_FRAME_SIZE. */
export const defaultMaxFrameBytes = 16_384;

/** A protocol violation by the peer. As a connection error, it causes a GOAWAY with `code` and a close. */
export class Http2Fault extends Error {
  override readonly name = "Http2Fault";
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** The connection error for a header block that cannot be decoded (RFC 9113, section 4.3). */
export function compressionError(message: string): Http2Fault {
  return new Http2Fault(ErrorCode.compressionError, message);
}

/** Writes a frame header at `pos`. The caller must have reserved the space. */
export function putFrameHeader(
  view: DataView,
  pos: number,
  length: number,
  type: number,
  flags: number,
  streamId: number,
): void {
  view.setUint32(pos, (length << 8) | type);
  view.setUint8(pos + 4, flags);
  view.setUint32(pos + 5, streamId);
}

/** Appends a frame whose payload is one 32-bit integer: RST_STREAM or WINDOW_UPDATE. */
export function writeNumberFrame(writer: Writer, type: number, streamId: number, value: number): void {
  writer.reserve(frameHeaderBytes + 4);
  putFrameHeader(writer.view, writer.pos, 4, type, 0, streamId);
  writer.view.setUint32(writer.pos + frameHeaderBytes, value);
  writer.pos += frameHeaderBytes + 4;
}

export function u16(bytes: Uint8Array, pos: number): number {
  return ((bytes[pos] as number) << 8) | (bytes[pos + 1] as number);
}

export function u24(bytes: Uint8Array, pos: number): number {
  return ((bytes[pos] as number) << 16) | ((bytes[pos + 1] as number) << 8) | (bytes[pos + 2] as number);
}

export function u32(bytes: Uint8Array, pos: number): number {
  return (((bytes[pos] as number) << 24) | u24(bytes, pos + 1)) >>> 0;
}

/** Reads a 31-bit integer, ignoring the reserved high bit of stream ids and window increments. */
export function u31(bytes: Uint8Array, pos: number): number {
  return (((bytes[pos] as number) & 0x7f) << 24) | u24(bytes, pos + 1);
}
