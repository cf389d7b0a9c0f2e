/** Cuts what arrives into messages. */

/** Receives whole messages. */
export interface MessageSink {
  /** Longest message, in bytes. */
  readonly maxMessageBytes: number;
  /** Whether to go on: a message may have ended the connection. */
  readonly isReading: boolean;
  /** A message is `bytes[start … end)`, valid only until this returns. */
  onMessage(bytes: Uint8Array, start: number, end: number): void;
  /** A message is too long. `bytes[start … end)` is its beginning, and the rest is skipped. */
  onTooLong(bytes: Uint8Array, start: number, end: number, size: number): void;
  /** The bytes are no messages, or one that is too long cannot be skipped. */
  onFault(message: string): void;
}

/** A way to tell where messages end. */
export interface MessageSplitter {
  /** Bytes that are held of a message that has come only in part. */
  readonly heldBytes: number;
  /** Whether a message has come only in part. */
  readonly isPartial: boolean;
  push(chunk: Uint8Array): void;
}

/** First size of the buffer for a message that comes in parts, unless so much has come that its length is believed. */
const firstPartBytes = 4096;

/** When this share of a message has come, its length is believed, and the rest of the buffer is allocated at once. */
const trustedShare = 1 / 16;

/** Bytes that have come of a message. Its memory grows with them, whatever length the peer has announced. */
export class PartBuffer {
  bytes: Uint8Array = new Uint8Array(0);
  size = 0;

  /** Appends `from[start … end)`. `expected`: the size of the whole message, as far as that is known. */
  append(from: Uint8Array, start: number, end: number, expected: number): void {
    const needed = this.size + end - start;
    if (needed > this.bytes.length) {
      const isTrusted = expected >= needed && needed >= expected * trustedShare;
      const larger = new Uint8Array(isTrusted ? expected : Math.max(firstPartBytes, needed * 2));
      larger.set(this.bytes.subarray(0, this.size));
      this.bytes = larger;
    }
    this.bytes.set(from.subarray(start, end), this.size);
    this.size = needed;
  }

  /** Takes a buffer back whose first `size` bytes are those of the message. */
  keep(bytes: Uint8Array, size: number): void {
    this.bytes = bytes;
    this.size = size;
  }

  clear(): void {
    this.bytes = new Uint8Array(0);
    this.size = 0;
  }
}
