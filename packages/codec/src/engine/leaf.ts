import { makeCodec } from "./codec.ts";
import type { Generator } from "./generator.ts";
import type { Node } from "./node.ts";
import type { DenseList } from "../lists/dense-list.ts";
import type { LeafType } from "./schema.ts";
import type { DecodeState, EncodeState } from "./state.ts";
import type { CodecFor } from "./types.ts";

/** Defines how a primitive type, such as `bool` or `string`, is sized, encoded and decoded. */
export interface LeafSpec {
  /** The minimum encoded size of a value in bytes, without any bits that it takes in its container's bitmap. */
  readonly minBytes: number;
  readonly maxBytes: number;
  /** The number of bits that a value takes in its container's header, such as 1 for a boolean. Default 0. */
  readonly headBits?: number;
  readonly denseList?: DenseList;
  headOf?(out: EncodeState, value: unknown): number;
  readonly sent?: Node["sent"];
  encode(out: EncodeState, value: unknown): void;
  decode(from: DecodeState, head: number): unknown;
  genHead?(g: Generator, v: string): string;
  genEncode(g: Generator, v: string): void;
  genDecode(g: Generator, head: string): string;
}

const noChildren: readonly Node[] = [];

/** Creates the codec of a primitive type, such as `bool` or `string`. */
export function leaf<T>(kind: LeafType, spec: LeafSpec): CodecFor<T> {
  const node: Node = {
    kind,
    headBits: spec.headBits ?? 0,
    minBytes: () => spec.minBytes,
    maxBytes: spec.maxBytes,
    headOf: spec.headOf ?? (() => 0),
    encode: spec.encode,
    decode: spec.decode,
    denseList: spec.denseList,
    children: noChildren,
    sent: spec.sent,
    ...(spec.genHead === undefined ? {} : { genHead: spec.genHead }),
    genEncode: spec.genEncode,
    genDecode: spec.genDecode,
  };
  return makeCodec<CodecFor<T>>({ kind, build: () => node, describe: () => kind });
}
