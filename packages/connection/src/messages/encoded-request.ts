import type { Reader } from "@pipit/codec";
import { copyBytes } from "@pipit/codec/internal";
import { decodeWhole, type MessageFormat } from "./message-format.ts";

const noBytes = new Uint8Array(0);

/**
 * A call's request until it is decoded. It is usually decoded at once, straight from the buffer that it arrived in, and
 * copied only if the call has to wait.
 */
export class EncodedRequest {
  /** The size of the request in bytes, also after it has been decoded. */
  size = 0;
  /** Must stay private, because it has other calls' requests too, and loggers print what a call refers to. */
  #buffer: Uint8Array = noBytes;
  #start = 0;

  /** Whether a request is held: it has been set, and is neither decoded nor dropped. */
  get isHeld(): boolean {
    return this.#buffer !== noBytes;
  }

  /** A view of the request. Empty unless it is held. */
  get bytes(): Uint8Array {
    return this.#buffer.subarray(this.#start, this.#start + this.size);
  }

  /** Refers to the request in `buffer[start … end)`, without a copy. */
  set(buffer: Uint8Array, start: number, end: number): void {
    this.#buffer = buffer;
    this.#start = start;
    this.size = end - start;
  }

  /** Copies a request that is still held, because the buffer that it arrived in will be reused. */
  keep(): void {
    if (this.isHeld) this.set(copyBytes(this.bytes), 0, this.size);
  }

  /** Releases the buffer, which may contain much else, while the call may last long. */
  drop(): void {
    this.#buffer = noBytes;
  }

  /** Points `reader` at the request, and drops it. */
  takeInto(reader: Reader): Reader {
    reader.reset(this.#buffer, this.#start, this.#start + this.size);
    this.drop();
    return reader;
  }

  /** Decodes the request, and drops it. @throws RpcError `invalid_argument` */
  decode(reader: Reader, format: MessageFormat): unknown {
    const buffer = this.#buffer;
    this.drop();
    return decodeWhole(reader, format, buffer, this.#start, this.#start + this.size, "invalid_argument");
  }
}
