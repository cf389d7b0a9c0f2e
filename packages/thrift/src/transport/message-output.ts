import { CodecError } from "@pipit/codec";
import { type MessageFormat, type SlabPool, WriteBuffer } from "@pipit/connection/unstable";
import { type ByteStream, type Clock, RpcError } from "@pipit/core";
import { type MessageType, mostHeadBytes, writeHead } from "../protocol/message-head.ts";
import type { Style } from "../protocol/recognise.ts";

const firstBatchBytes = { client: 32 * 1024, server: 4 * 1024 } as const;

/** The call that a message belongs to. */
export interface MessageOwner {
  /** Name of the function, in UTF-8. */
  readonly name: Uint8Array;
  readonly seqid: number;
}

/** Writes the Thrift messages of a connection. */
export class MessageOutput {
  readonly #buffer: WriteBuffer;
  readonly #maxMessageBytes: number;

  constructor(stream: ByteStream, pool: SlabPool, clock: Clock, end: "client" | "server", maxMessageBytes: number) {
    const flush = (): void => this.flush();
    this.#buffer = new WriteBuffer(() => clock.soon(flush), { firstBatchBytes: firstBatchBytes[end], pool });
    this.#buffer.attach(stream);
    this.#maxMessageBytes = maxMessageBytes;
  }

  /** @throws RpcError `code` if encoding fails, `resource_exhausted` if the message is too long. Nothing is sent */
  write(
    { protocol, isFramed }: Style,
    type: MessageType,
    { name, seqid }: MessageOwner,
    format: MessageFormat,
    value: unknown,
    code: "invalid_argument" | "internal",
  ): void {
    const buffer = this.#buffer;
    const prefixBytes = isFramed ? 4 : 0;
    const start = buffer.beginFrame(prefixBytes);
    const writer = buffer.open(mostHeadBytes(name));
    writer.pos = writeHead(writer, protocol, type, name, seqid);
    try {
      const size = buffer.finishFrame(start, prefixBytes, format, value, this.#maxMessageBytes);
      if (isFramed) writer.view.setInt32(start, size);
    } catch (error) {
      throw error instanceof CodecError ? new RpcError(code, error.message, { cause: error, handled: "no" }) : error;
    }
  }

  /** Writes all buffered messages to the socket. */
  flush(): void {
    this.#buffer.flush();
  }
}
