import type { Writer } from "@pipit/codec";
import { chunkBytes, countedHeadBytes, FrameType, frameHeadBytes } from "../frames/constants.ts";

/** A long message that is being sent in chunks. */
export class BulkSend {
  readonly streamId: number;
  readonly body: Uint8Array;
  sent = 0;
  /** Whether the message was offered, and its chunks wait for the receiver's grant. */
  isOffered = false;
  /** Whether the message's buffer must be kept after sending, not reused, because a retry may resend the message. */
  kept = false;
  /** The pooled buffer that holds the encoded message, to be reused after sending. Undefined if not pooled. */
  readonly writer: Writer | undefined;
  /** Callback that runs when the message's last chunk has been written to the socket. */
  readonly done: () => void;

  constructor(streamId: number, body: Uint8Array, writer: Writer | undefined, done: () => void) {
    this.streamId = streamId;
    this.body = body;
    this.writer = writer;
    this.done = done;
  }
}

/** Returns up to `most` chunk frames of a long message, as alternating headers and views of the body. */
export function nextParts(bulk: BulkSend, most: number): Uint8Array[] {
  const parts: Uint8Array[] = [];
  const { body, streamId } = bulk;
  // An empty message has one empty chunk.
  const count = Math.min(most, Math.ceil((body.length - bulk.sent) / chunkBytes) || 1);
  const heads = new Uint8Array(count * frameHeadBytes);
  const view = new DataView(heads.buffer);
  for (let at = 0; at < heads.length; at += frameHeadBytes) {
    const part = body.subarray(bulk.sent, bulk.sent + chunkBytes);
    bulk.sent += part.length;
    view.setUint32(at, countedHeadBytes + part.length, true);
    view.setUint8(at + 4, FrameType.chunk);
    view.setUint32(at + 5, streamId, true);
    parts.push(heads.subarray(at, at + frameHeadBytes), part);
  }
  return parts;
}
