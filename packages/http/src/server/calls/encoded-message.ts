import type { Chunk } from "../exchange/exchange.ts";

/** An encoded reply or stream item: bytes, text, or the parts of a long text. */
export type EncodedMessage = Chunk | string[];

/** The length of a message, in bytes, or in UTF-16 code units if it is text. */
export function lengthOf(message: EncodedMessage): number {
  return Array.isArray(message) ? message.reduce((sum, part) => sum + part.length, 0) : message.length;
}

/** The length of a message in bytes. Text counts as UTF-8. */
export function byteLengthOf(message: EncodedMessage): number {
  if (!Array.isArray(message)) return Buffer.byteLength(message);
  return message.reduce((sum, part) => sum + Buffer.byteLength(part), 0);
}

/** Writes a message from `offset` on. Text is written as UTF-8. */
export function writeMessage(bytes: Buffer, offset: number, message: EncodedMessage): void {
  let end = offset;
  if (typeof message === "string") bytes.write(message, offset);
  else if (Array.isArray(message)) for (const part of message) end += bytes.write(part, end);
  else bytes.set(message, offset);
}

/** Converts a message to bytes, unless it is bytes already. */
export function toBytes(message: EncodedMessage): Uint8Array {
  if (!Array.isArray(message)) return typeof message === "string" ? Buffer.from(message) : message;
  const bytes = Buffer.allocUnsafe(byteLengthOf(message));
  writeMessage(bytes, 0, message);
  return bytes;
}
