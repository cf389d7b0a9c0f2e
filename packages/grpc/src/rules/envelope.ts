import { RpcError } from "@pipit/core";
import { u32 } from "../http2/frames.ts";

/** Before each message: whether it is compressed (0 or 1), and its length in 4 bytes. */
export const messageHeadBytes = 5;

/** First size of the buffer for a message that comes in parts, unless so much has come that its length is believed. */
const firstPartBytes = 4096;

/** When this share of a message has come, its length is believed, and the rest of the buffer is allocated at once. */
const trustedShare = 1 / 16;

/** Receives whole messages. */
export interface MessageSink {
  /** Longest message, in bytes. */
  readonly maxMessageBytes: number;
  /** Whether to go on: a message may have ended the call. */
  readonly isReading: boolean;
  /** A message is `bytes[start … end)`, valid only until this returns. */
  onMessage(bytes: Uint8Array, start: number, end: number, isCompressed: boolean): void;
}

/** A message that has come in part. */
export class PartialMessage {
  /** Its head and as much of the rest as has come. */
  #bytes: Uint8Array = new Uint8Array(messageHeadBytes);
  #filled = 0;

  /** Bytes of it that have come. */
  get size(): number {
    return this.#filled;
  }

  /** Size of the whole message with its head, as far as that is known. */
  get expectedBytes(): number {
    return this.#filled < messageHeadBytes ? messageHeadBytes : this.#size();
  }

  /** Adds bytes from `start` on, as far as they belong to the message. Returns where that ends. */
  add(bytes: Uint8Array, start: number, end: number, sink: MessageSink): number {
    let pos = start;
    if (this.#filled < messageHeadBytes) {
      pos = this.#copy(bytes, pos, Math.min(end, pos + messageHeadBytes - this.#filled));
      if (this.#filled < messageHeadBytes) return pos;
      assertHead(this.#bytes, 0, sink.maxMessageBytes);
    }
    const size = this.#size();
    const next = Math.min(end, pos + size - this.#filled);
    this.#grow(this.#filled + next - pos, size);
    return this.#copy(bytes, pos, next);
  }

  /** Passes the message on if it is complete, and returns whether it is. */
  finish(sink: MessageSink): boolean {
    if (this.#filled < messageHeadBytes || this.#filled < this.#size()) return false;
    sink.onMessage(this.#bytes, messageHeadBytes, this.#filled, this.#bytes[0] === 1);
    return true;
  }

  #size(): number {
    return messageHeadBytes + u32(this.#bytes, 1);
  }

  #copy(bytes: Uint8Array, start: number, end: number): number {
    this.#bytes.set(bytes.subarray(start, end), this.#filled);
    this.#filled += end - start;
    return end;
  }

  #grow(needed: number, size: number): void {
    if (needed <= this.#bytes.length) return;
    const isTrusted = needed >= size * trustedShare;
    // Not filled with zeros: nothing reads what has not come. No Buffer, since users may get a view of it.
    const larger = new Uint8Array(
      Buffer.allocUnsafeSlow(isTrusted ? size : Math.max(firstPartBytes, needed * 2)).buffer,
    );
    larger.set(this.#bytes.subarray(0, this.#filled));
    this.#bytes = larger;
  }
}

/**
 * Cuts a body into messages: passes on the whole ones in `bytes[start … end)`, and returns the last one if it has come only in part. Give that
 * back with the next bytes.
 *
 * @throws RpcError for a message that is too long, or whose head is malformed
 */
export function readMessages(
  partial: PartialMessage | undefined,
  bytes: Uint8Array,
  start: number,
  end: number,
  sink: MessageSink,
): PartialMessage | undefined {
  let pos = start;
  if (partial !== undefined) {
    pos = partial.add(bytes, pos, end, sink);
    if (!partial.finish(sink)) return partial;
  }
  while (pos < end && sink.isReading) {
    const body = pos + messageHeadBytes;
    const next = body <= end ? body + assertHead(bytes, pos, sink.maxMessageBytes) : end + 1;
    if (next > end) {
      const rest = new PartialMessage();
      rest.add(bytes, pos, end, sink);
      return rest;
    }
    sink.onMessage(bytes, body, next, bytes[pos] === 1);
    pos = next;
  }
  return undefined;
}

/** Checks the head of a message at `pos`, and returns its length. */
function assertHead(bytes: Uint8Array, pos: number, maxMessageBytes: number): number {
  const flag = bytes[pos] as number;
  if (flag > 1) throw new RpcError("internal", `Message with the unknown flag ${flag}`);
  const length = u32(bytes, pos + 1);
  if (length <= maxMessageBytes) return length;
  throw new RpcError(
    "resource_exhausted",
    `Message of ${length} bytes: at most ${maxMessageBytes} are accepted (limits.maxMessageBytes)`,
  );
}
