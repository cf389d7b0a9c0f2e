import type { Reader } from "@pipit/codec";
import { copyBytes } from "@pipit/codec/internal";
import { reassemblyPool } from "#reassembly-pool";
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
  #isPooled = false;

  /** Whether a request is held: it has been set, and is neither decoded nor dropped. */
  get isHeld(): boolean {
    return this.#buffer !== noBytes;
  }

  /** A view of the request. Empty unless it is held. */
  get bytes(): Uint8Array {
    return this.#buffer.subarray(this.#start, this.#start + this.size);
  }

  /** Whether the request is held in a buffer of the reassembly pool, which is not reused until it is dropped. */
  get isPooled(): boolean {
    return this.#isPooled;
  }

  /** Refers to the request in `buffer[start … end)`, without a copy. */
  set(buffer: Uint8Array, start: number, end: number): void {
    this.drop();
    this.#buffer = buffer;
    this.#start = start;
    this.size = end - start;
    this.#isPooled = reassemblyPool.retain(buffer, this.size);
  }

  /**
   * Prepares a request that is still held for a wait. Copies it out of a borrowed buffer, and out of a pooled buffer that
   * is over a sixteenth longer, since memory budgets count only the request.
   */
  keep(): void {
    const mayStay = this.#isPooled && this.#buffer.buffer.byteLength <= this.size + this.size / 16;
    if (this.isHeld && !mayStay) this.set(copyBytes(this.bytes), 0, this.size);
  }

  /** Releases the buffer, which may contain much else, while the call may last long. */
  drop(): void {
    if (this.#isPooled) reassemblyPool.release(this.#buffer);
    this.#isPooled = false;
    this.#buffer = noBytes;
  }

  /** Drops the request, and returns what `read` makes of it. The bytes are valid only until `read` returns. */
  take<T, A, B>(read: (bytes: Uint8Array, start: number, end: number, a: A, b: B) => T, a: A, b: B): T {
    const buffer = this.#buffer;
    const isPooled = this.#isPooled;
    // A validator may end the call during `read`. The resulting `drop` must not release the buffer.
    this.#isPooled = false;
    this.drop();
    try {
      return read(buffer, this.#start, this.#start + this.size, a, b);
    } finally {
      if (isPooled) reassemblyPool.release(buffer);
    }
  }

  /** Decodes the request, and drops it. @throws RpcError `invalid_argument` */
  decode(reader: Reader, format: MessageFormat): unknown {
    return this.take(decodeInFormat, reader, format);
  }
}

function decodeInFormat(bytes: Uint8Array, start: number, end: number, reader: Reader, format: MessageFormat): unknown {
  return decodeWhole(reader, format, bytes, start, end, "invalid_argument");
}
