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
