let lastBytes: Uint8Array | undefined;
/** The length of the byte array whose `DataView` is cached, to detect that its buffer was resized since. */
let lastLength = 0;
let lastView: DataView;

/** The largest byte array whose `DataView` is cached. A cached view keeps its array's memory alive. */
const maxCachedBytes = 65_536;

/** Returns a `DataView` of `bytes`. The last view is cached, for callers that read one array repeatedly. */
export function viewOf(bytes: Uint8Array): DataView {
  if (lastBytes !== bytes || lastLength !== bytes.length) {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    if (bytes.length > maxCachedBytes) return view;
    lastView = view;
    lastBytes = bytes;
    lastLength = bytes.length;
  }
  return lastView;
}

/** A window on received bytes that holds one message between `pos` and `end`. Decoding advances `pos`. */
export class Reader {
  /** Change it only with {@link reset}, which keeps `view` on the same memory. */
  declare bytes: Uint8Array;
  declare view: DataView;
  declare pos: number;
  declare end: number;

  constructor(bytes: Uint8Array = new Uint8Array(0), start = 0, end?: number) {
    this.reset(bytes, start, end);
  }

  /**
   * Points the reader at other bytes. Reuses the `DataView` if the array is the same, as for messages in one chunk.
   * Returns the reader.
   *
   * @throws RangeError when `start` or `end` is outside `bytes`
   */
  reset(bytes: Uint8Array, start = 0, end: number = bytes.length): this {
    if (!(start >= 0 && start <= end && end <= bytes.length)) {
      throw new RangeError(`Reader window ${start}..${end} is outside ${bytes.length} bytes`);
    }
    // The length differs if the buffer has grown.
    if (this.bytes !== bytes || this.view.byteLength !== bytes.length) this.view = viewOf(bytes);
    this.bytes = bytes;
    this.pos = start;
    this.end = end;
    return this;
  }
}
