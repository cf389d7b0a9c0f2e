import type { Writer } from "@pipit/codec";
import { type MessageEncoder, WriteBuffer } from "@pipit/connection/unstable";
import type { ByteStream, Clock } from "@pipit/core";
import { headBytes } from "./frames.ts";

type WriteBody = (to: Writer) => void;

const bodyEncoder: MessageEncoder = { encodeTo: (to, write) => (write as WriteBody)(to) };

/** Writes the Dubbo frames of a connection. */
export class FrameOutput {
  readonly #buffer: WriteBuffer;
  readonly #maxMessageBytes: number;

  constructor(stream: ByteStream, clock: Clock, maxMessageBytes: number) {
    const flush = (): void => this.flush();
    this.#buffer = new WriteBuffer(() => clock.soon(flush), { firstBatchBytes: 32 * 1024 });
    this.#buffer.attach(stream);
    this.#maxMessageBytes = maxMessageBytes;
  }

  /**
   * Sends a frame, whose body `write` appends.
   *
   * @throws the error of `write`, or RpcError `resource_exhausted` if the body is too long. Nothing is sent
   */
  send(flags: number, status: number, id: bigint, write: WriteBody): void {
    const buffer = this.#buffer;
    const start = buffer.beginFrame(headBytes);
    const size = buffer.finishFrame(start, headBytes, bodyEncoder, write, this.#maxMessageBytes);
    const { view } = buffer.writer;
    view.setUint16(start, 0xdabb);
    view.setUint8(start + 2, flags);
    view.setUint8(start + 3, status);
    view.setBigInt64(start + 4, id);
    view.setUint32(start + 12, size);
  }

  /** Writes all buffered frames to the socket. */
  flush(): void {
    this.#buffer.flush();
  }
}
