import type { Shape } from "./shape.ts";

/** A codec for one data set. `encode(input)` returns bytes, and `restore(decode(bytes))` the original value. */
export interface Prepared {
  /** The value in the form that this codec needs. Converting it does not count as encoding. */
  readonly input: unknown;
  /** The result may be overwritten by the next call. */
  readonly encode: (input: never) => Uint8Array;
  /** Pipit only: encodes into a buffer of its own. */
  readonly encodeCopy?: (input: never) => Uint8Array;
  readonly decode: (bytes: Uint8Array) => unknown;
  /** Converts a decoded value back. Default: not necessary. */
  readonly restore?: (decoded: unknown) => unknown;
}

/** Returns a buffer that holds any data set, for a peer to write each message into. */
export function outputBuffer(): Buffer {
  return Buffer.alloc(4 << 20);
}

/** A codec in one of its modes. */
export interface Peer {
  readonly name: string;
  /** Returns undefined if the codec has no type for such values. */
  readonly prepare: (shape: Shape, value: unknown) => Prepared | undefined;
}
