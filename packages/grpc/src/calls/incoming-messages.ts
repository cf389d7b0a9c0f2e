import { copyBytes } from "@pipit/codec/internal";
import { u32 } from "../http2/frames.ts";
import { messagePrefixBytes } from "../rules/envelope.ts";
import type { InboundFlow } from "./connection-context.ts";
import { MessageIntake, type MessageReceiver } from "./message-intake.ts";

/*
 * This is a function rather than a base class of calls: V8 reserves in-object space only for the fields of the object's
 * own class. It stores the others out of line, one by one, which cost more than the rest of starting a call.
 */

/** Passes received DATA to a call. A body of exactly one message is delivered directly; others are reassembled. */
export function receiveData(
  call: MessageReceiver<InboundFlow, object>,
  bytes: Uint8Array,
  start: number,
  end: number,
): void {
  const { context } = call;
  // A message that is alone in its buffer may be decoded as a view (`ownsBuffer`), but this buffer is borrowed. It
  // happens when the header of the DATA frame came in an earlier read.
  if (start === 0 && end === bytes.buffer.byteLength && isOneMessage(bytes, 0, end, context.maxMessageBytes)) {
    bytes = copyBytes(bytes);
  }
  if (call.intake === undefined && !call.isStream && isOneMessage(bytes, start, end, context.maxMessageBytes)) {
    context.session.consume(call.stream, end - start);
    call.deliver(bytes, start + messagePrefixBytes, end, 0);
  } else (call.intake ??= new MessageIntake(call)).onData(bytes, start, end);
}

/** Whether the bytes are exactly one uncompressed message, as in nearly all unary calls. */
function isOneMessage(bytes: Uint8Array, start: number, end: number, maxMessageBytes: number): boolean {
  const size = end - start - messagePrefixBytes;
  return size >= 0 && bytes[start] === 0 && u32(bytes, start + 1) === size && size <= maxMessageBytes;
}
