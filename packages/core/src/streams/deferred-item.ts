/**
 * Flow control bounds the encoded size of unread stream items, but a decoded item can be hundreds of times larger. So
 * while the heap is filling up, received items stay encoded until they are read.
 */
import { Reader } from "@pipit/codec";
import { decodedBytesSoFar } from "../contract/decoded-size.ts";
import { heapStatistics } from "#heap";

/** Received stream items stay encoded until read while more than this fraction of the heap limit is in use. */
const maxHeapShare = 1 / 4;
/** Interval, in decoded bytes, at which heap usage is sampled to decide whether unread stream items stay encoded. */
const bytesPerSample = 1024 * 1024;
/** Smallest stream item, in bytes, that is kept encoded until read. A shorter item takes less memory decoded. */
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

  /** Decodes the stream item that was kept encoded. @throws RpcError if the item is invalid or too large */
  decode(): unknown {
    return this.#decode(new Reader(this.#bytes));
  }
}
