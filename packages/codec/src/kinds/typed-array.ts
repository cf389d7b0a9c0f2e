import { makeCodec } from "../engine/codec.ts";
import { classNameOf } from "../bytes/codec-error.ts";
import { expected, failTruncated } from "../bytes/fault.ts";
import { countHeavyValue } from "../bytes/heavy-values.ts";
import type { Def, Node } from "../engine/node.ts";
import type { Codec } from "../engine/types.ts";
import { copyBytes } from "../engine/values.ts";
import { appendBytes } from "../bytes/writer.ts";

/** A constructor such as `Float64Array`. */
export interface TypedArrayConstructor<A extends ArrayBufferView> {
  new (length: number): A;
  readonly name: string;
  readonly prototype: A;
}

/** The typed arrays that have a schema, with the size of their elements. */
export const elementBytes: Readonly<Record<string, number>> = {
  Int8Array: 1,
  Uint8Array: 1,
  Uint8ClampedArray: 1,
  Int16Array: 2,
  Uint16Array: 2,
  Int32Array: 4,
  Uint32Array: 4,
  Float32Array: 4,
  Float64Array: 8,
  BigInt64Array: 8,
  BigUint64Array: 8,
};

interface AnyTypedArray extends ArrayBufferView {
  readonly length: number;
}

/**
 * A typed array. Its memory is copied as is, so this requires a little-endian machine, as practically all are.
 *
 * @throws TypeError if `type` is not one of the eleven typed array constructors of ES2020
 */
export function typedArray<A extends ArrayBufferView>(type: TypedArrayConstructor<A>): Codec<A, A> {
  const name = (type as { name?: unknown } | undefined)?.name;
  if (typeof name !== "string" || !Object.hasOwn(elementBytes, name)) {
    throw new TypeError("typedArray takes a constructor such as Float64Array");
  }
  const node = typedArrayNode(name);
  const def: Def = {
    kind: "typedArray",
    build: () => node,
    describe: (schemas) => schemas.composite(def, "typedArray", () => ({ of: name })),
  };
  return makeCodec<Codec<A, A>>(def);
}

/** The encoder/decoder of a typed array. `readerOf` compares `name`, the constructor's name, between schemas. */
export interface TypedArrayNode extends Node {
  readonly name: string;
}

function typedArrayNode(name: string): TypedArrayNode {
  const size = elementBytes[name] as number;
  const type = (globalThis as unknown as Record<string, new (b: ArrayBufferLike) => unknown>)[name] as new (
    b: ArrayBufferLike,
  ) => unknown;
  /** Returns the bytes of a typed array of this type. Throws for any other value. */
  const bytesOf = (value: unknown): Uint8Array => {
    if (classNameOf(value) !== name || !ArrayBuffer.isView(value)) expected(name, value);
    countHeavyValue();
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  };
  /** Creates a typed array from a copy of the bytes at `start`. */
  const arrayFrom = (bytes: Uint8Array, start: number, length: number): unknown => {
    countHeavyValue();
    return new type(copyBytes(bytes, start, length * size).buffer);
  };
  return {
    kind: "typedArray",
    name,
    children: [],
    headBits: 0,
    maxBytes: 5,
    minBytes: () => 1,
    headOf: () => 0,
    encode(out, value) {
      const raw = bytesOf(value);
      out.varint((value as AnyTypedArray).length);
      appendBytes(out.writer, raw);
    },
    decode(from) {
      const length = from.varint();
      if (length * size > from.end - from.pos) failTruncated();
      return arrayFrom(from.bytes, from.skip(length * size), length);
    },
    genEncode(g, v) {
      const raw = g.bind(`${g.external(bytesOf)}(${v})`);
      const n = g.bind(`${v}.length`);
      g.line(g.writeVarint(n));
      g.reserve(`${n}*${size}`);
      g.line(`B.set(${raw},p);p+=${n}*${size};`);
    },
    genDecode(g) {
      const n = g.readVarint();
      g.line(`if(!(${n}*${size}<=E-p))bad();`);
      const x = g.bind(`${g.external(arrayFrom)}(B,p,${n})`);
      g.line(`p+=${n}*${size};`);
      return x;
    },
  };
}
