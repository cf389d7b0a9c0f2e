/** Size of the prefix of each message in a stream: one byte of flags, and a 4-byte big-endian length. */
export const envelopePrefixBytes = 5;

/** The flags of an envelope. */
export const EnvelopeFlag = {
  compressed: 1,
  /** Connect: the last envelope of a response, with the error and the trailers as JSON, or of a counted request. */
  endStream: 2,
  /** Pipit's extension of Connect, for clients that ask for it. Empty, or late response metadata as JSON. */
  heartbeat: 4,
  /** gRPC-Web: the last envelope of a response, which holds the trailers as an HTTP/1 header block. */
  trailers: 0x80,
} as const;

/** Allocates an envelope for a message of `size` bytes, and writes its prefix. @param capacity 0 for only the prefix */
export function allocateEnvelope(flags: number, size: number, capacity: number = size): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(envelopePrefixBytes + capacity);
  writeEnvelopePrefix(bytes, 0, flags, size);
  return bytes;
}

/** Writes the prefix of an envelope at `offset`, for a message of `size` bytes. */
export function writeEnvelopePrefix(bytes: Uint8Array, offset: number, flags: number, size: number): void {
  bytes[offset] = flags;
  for (let i = 1; i < envelopePrefixBytes; i++) bytes[offset + i] = size >>> (32 - 8 * i);
}

/** Copies a message into an envelope. */
export function toEnvelope(flags: number, message: Uint8Array): Uint8Array<ArrayBuffer> {
  const bytes = allocateEnvelope(flags, message.length);
  bytes.set(message, envelopePrefixBytes);
  return bytes;
}
