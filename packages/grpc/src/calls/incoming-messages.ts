import { copyBytes } from "@pipit/codec/internal";
import { u32 } from "../http2/frames.ts";
import { messageHeadBytes } from "../rules/envelope.ts";
import { MessageIntake, type MessageReceiver } from "./message-intake.ts";

/*
 * A function, and no class that calls extend: V8 makes room in an object only for the fields of its own class. Those of a derived class are
 * put elsewhere, one by one, which cost more than everything else that is done to begin a call.
 */

/** Receives a part of a call's body. Only calls with more than one whole message need a {@link MessageIntake}. */
export function receiveData(call: MessageReceiver, bytes: Uint8Array, start: number, end: number): void {
  const { share } = call;
  // A message that is alone in its buffer may be decoded as a view (`ownsBuffer`), but this buffer is borrowed. It
  // happens when the header of the DATA frame came in an earlier read.
  if (start === 0 && end === bytes.buffer.byteLength && isOneMessage(bytes, 0, end, share.maxMessageBytes)) {
    bytes = copyBytes(bytes);
  }
  if (call.intake === undefined && !call.isStream && isOneMessage(bytes, start, end, share.maxMessageBytes)) {
    share.session.consume(call.stream, end - start);
    call.deliver(bytes, start + messageHeadBytes, end, 0);
  } else (call.intake ??= new MessageIntake(call)).onData(bytes, start, end);
}

/** Whether these bytes are exactly one message that is not packed, as in nearly all unary calls. */
export function isOneMessage(bytes: Uint8Array, start: number, end: number, maxMessageBytes: number): boolean {
  const size = end - start - messageHeadBytes;
  return size >= 0 && bytes[start] === 0 && u32(bytes, start + 1) === size && size <= maxMessageBytes;
}
