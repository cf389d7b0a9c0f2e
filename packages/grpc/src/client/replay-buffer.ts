/** The most bytes that one call, and all calls of a connection, keep for replay. These are grpc-js's defaults. */
const maxCallBytes = 1024 * 1024;
const maxConnectionBytes = 16 * maxCallBytes;

/** The memory that a kept message takes beyond its length, in bytes. */
const overheadBytes = 256;

/** Keeps the first encoded messages of a request stream, to resend them if the server refuses it (gRFC A6). */
export class ReplayBuffer {
  /** All messages sent so far. Undefined after {@link drop}. */
  messages: Uint8Array[] | undefined = [];
  readonly #connection: { replayBytes: number };
  #bytes = 0;

  constructor(connection: { replayBytes: number }) {
    this.#connection = connection;
  }

  /** Keeps a message, or drops all messages if the buffer is already full. */
  add(message: Uint8Array): void {
    if (this.#bytes >= maxCallBytes || this.#connection.replayBytes >= maxConnectionBytes) this.drop();
    if (this.messages === undefined) return;
    this.messages.push(message);
    this.#bytes += message.length + overheadBytes;
    this.#connection.replayBytes += message.length + overheadBytes;
  }

  /** Frees the messages, after which the call cannot be resent. */
  drop(): void {
    this.#connection.replayBytes -= this.#bytes;
    this.#bytes = 0;
    this.messages = undefined;
  }
}
