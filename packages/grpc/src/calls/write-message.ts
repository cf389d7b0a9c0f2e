import { CodecError } from "@pipit/codec";
import { RpcError } from "@pipit/core";
import { encodeWhole, type MessageFormat, rawMessages } from "@pipit/connection/unstable";
import type { HeaderBlock } from "../http2/hpack-encoder.ts";
import { messageHeadBytes } from "../rules/envelope.ts";
import type { MessageReceiver } from "./message-intake.ts";
import type { MessageShare } from "./message-share.ts";

/**
 * Writes a message with its head.
 *
 * @throws RpcError `code` when it does not encode, `resource_exhausted` when it is too long; nothing of it was sent then
 */
export function writeMessage(
  share: MessageShare,
  { stream }: MessageReceiver,
  format: MessageFormat,
  message: unknown,
  isLast: boolean,
  code: "invalid_argument" | "internal",
): void {
  const { sender } = share.session;
  const frame = sender.beginData(messageHeadBytes);
  encodeFramed(share, frame, format, message, code);
  sender.endData(stream, frame, isLast);
}

/** The same for the only message of a stream, with what comes before and after it. Without `trailers` the message ends the stream. */
export function writeOnlyMessage(
  share: MessageShare,
  { stream }: MessageReceiver,
  head: HeaderBlock,
  format: MessageFormat,
  message: unknown,
  trailers: HeaderBlock | undefined,
  code: "invalid_argument" | "internal",
): void {
  const { sender } = share.session;
  const frame = sender.beginWhole(stream, head, messageHeadBytes);
  encodeFramed(share, frame, format, message, code);
  sender.endData(stream, frame, trailers === undefined);
  if (trailers !== undefined) sender.endBody(stream, trailers);
}

/** Encodes a message into the DATA begun at `frame`, with its head, for which there is room. */
function encodeFramed(
  { session: { sender }, maxMessageBytes }: MessageShare,
  frame: number,
  format: MessageFormat,
  message: unknown,
  code: "invalid_argument" | "internal",
): void {
  const body = sender.writer.pos;
  try {
    sender.encode(format, message);
    const size = sender.writer.pos - body;
    if (size > maxMessageBytes) throw tooLong(size, maxMessageBytes);
    const { view } = sender.writer;
    view.setUint8(body - messageHeadBytes, 0);
    view.setUint32(body - messageHeadBytes + 1, size);
  } catch (error) {
    sender.dropData(frame);
    throw notEncoded(error, code);
  }
}

function notEncoded(error: unknown, code: "invalid_argument" | "internal"): unknown {
  return error instanceof CodecError ? new RpcError(code, error.message, { cause: error, handled: "no" }) : error;
}

/** Encodes a message that is written later. @throws RpcError as {@link writeMessage} */
export function encodeForLater(
  { maxMessageBytes }: MessageShare,
  format: MessageFormat,
  message: unknown,
  code: "invalid_argument" | "internal",
): Uint8Array {
  const bytes = encodeWhole(format, message, code);
  if (bytes.length > maxMessageBytes) throw tooLong(bytes.length, maxMessageBytes);
  return bytes;
}

/** Writes the bytes of a message that may be packed. */
export function writePacked(
  { share, stream }: MessageReceiver,
  bytes: Uint8Array,
  isPacked: boolean,
  isLast: boolean,
): void {
  const { sender } = share.session;
  if (stream.closed) return;
  const frame = sender.beginData(messageHeadBytes);
  const head = sender.writer.pos - messageHeadBytes;
  rawMessages.encodeTo(sender.writer, bytes);
  const { view } = sender.writer;
  view.setUint8(head, isPacked ? 1 : 0);
  view.setUint32(head + 1, bytes.length);
  sender.endData(stream, frame, isLast);
}

function tooLong(size: number, maxMessageBytes: number): RpcError {
  const text = `Message of ${size} bytes: at most ${maxMessageBytes} can be sent (limits.maxMessageBytes)`;
  return new RpcError("resource_exhausted", text, { handled: "no" });
}
