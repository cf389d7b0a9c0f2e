import type { Writer } from "../bytes/writer.ts";

/** A dense (packed) encoding for lists of one number type (docs/spec/codec-format.md, section 6). */
export interface DenseList {
  /** The element type, for error messages. */
  readonly name: string;
  /** Returns the minimum encoded size, in bytes, of a list of `n` values. */
  least(n: number): number;
  /** Encodes a packed list of numbers. Grows the output gradually, as most lists are far below their maximum size. */
  write(out: Writer, values: readonly unknown[], n: number): void;
  /** Decodes a packed list of `n` numbers. The caller must check that the input has the minimum size, `least(n)`. */
  read(from: ListInput, n: number): unknown[];
}

/** The bytes and the read position from which a packed list of numbers is decoded. */
export interface ListInput {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  pos: number;
  readonly end: number;
}
