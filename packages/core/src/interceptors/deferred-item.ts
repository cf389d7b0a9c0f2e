/**
 * Flow control bounds the encoded size of unread stream items, but a decoded item can be hundreds of times larger. So
 * while the heap is filling up, received items stay encoded until they are read.
 */
import { Reader } from "@pipit/codec";
import { decodedBytesSoFar } from "../contract/decoded-size.ts";
import { heapStatistics } from "../runtime/system-runtime.ts";

/** Items are deferred while more than this part of the heap limit is in use. */
const maxHeapShare = 1 / 4;
/** The heap is measured again whenever the process has decoded this many bytes. */
const bytesPerSample = 2 ** 20;
/** A shorter item takes less memory when decoded than when deferred. */
const minDeferredBytes = 8;

let nextSample = bytesPerSample;
let isHeapFilling = false;

/** Whether a received message of `size` bytes should stay encoded while it waits, as in a {@link DeferredItem}. */
export function shouldStayEncoded(size: number): boolean {
  if (decodedBytesSoFar() >= nextSample) {
    nextSample = decodedBytesSoFar() + bytesPerSample;
    const { usedBytes, limitBytes } = heapStatistics();
    isHeapFilling = usedBytes > limitBytes * maxHeapShare;
  }
  return isHeapFilling && size >= minDeferredBytes;
}

/** A copy of an encoded stream item. An `ItemStream` decodes it when the reader takes it. */
export class DeferredItem {
  readonly #bytes: Uint8Array;
  readonly #decode: (reader: Reader) => unknown;

  constructor(bytes: Uint8Array, start: number, end: number, decode: (reader: Reader) => unknown) {
    this.#bytes = new Uint8Array(bytes.subarray(start, end));
    this.#decode = decode;
  }

  /** @throws RpcError if the item is invalid or too large */
  decode(): unknown {
    return this.#decode(new Reader(this.#bytes));
  }
}
