// Makes `slice` on bytes a lint error (typescript/no-deprecated). Any `Uint8Array` may be a `Buffer` at run time.

interface Uint8Array<TArrayBuffer extends ArrayBufferLike> {
  /** @deprecated A `Buffer` returns a view. Use `subarray`, or copy with `copyBytes` or `new Uint8Array(view)`. */
  slice(start?: number, end?: number): Uint8Array<ArrayBuffer>;
}
